package import Basics
package import Store

/// The keys through which agents agree on when to pause a namespace for a backup. See
/// docs/internals/namespace-pause.md.
///
/// A server creates a node's key for the length of one request. The agent can only overwrite it,
/// and can read a round only by its random id.
package enum PauseKeys {
    private static let prefix: Bytes = Bytes("/martlet/pauses/".utf8)
    private static let idLength: Int = 32
    private static let valueBytesMax: Int = 4_096

    package static func newID() -> String {
        (0..<idLength).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
    }

    package static func isID(_ text: String) -> Bool {
        text.utf8.count == idLength && text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    package static func key(of node: String, round: String) -> Bytes {
        prefix + "\(round)/\(node)".utf8
    }

    /// The keys of all nodes in a round.
    package static func range(round: String) -> KeyRange { .prefix(key(of: "", round: round)) }

    /// The id of the round to which a key belongs; nil for any other key.
    static func round(of key: Bytes) -> String? {
        guard key.starts(with: prefix) else { return nil }
        let id = String(decoding: key.dropFirst(prefix.count).prefix(idLength), as: UTF8.self)
        return isID(id) ? id : nil
    }

    /// The key and the value, if all that the request does is to put the client's own key.
    static func report(in request: CommitRequest, by client: GateClient) -> (Bytes, Bytes)? {
        guard case .agent(let node) = client, request.guards.isEmpty, request.mutations.count == 1,
            case .put(let written, let value, 0) = request.mutations[0],
            value.count <= valueBytesMax, let id = round(of: written),
            written == key(of: node, round: id)
        else { return nil }
        return (written, value)
    }

    /// Replaces the value of a key that a server has created, and keeps its lease.
    static func overwrite(
        _ key: Bytes, with value: Bytes, in store: any Store,
        _ done: @escaping GatedStore.Completion<CommitResponse>
    ) {
        store.range(RangeRequest(.key(key))) { result in
            switch result.map(\.keyValues.first) {
            case .failure(let error): done(.failure(error))
            case .success(nil): done(.failure(.permissionDenied))
            case .success(let found?):
                let request = CommitRequest(
                    guards: [.createRevision(key: key, equals: found.createRevision)],
                    mutations: [.put(key: key, value: value, lease: found.lease)])
                store.commit(request, done)
            }
        }
    }
}
