import Basics
import Credentials
import Documents
import HostFiles
package import Store

/// The default Pod Security levels that each server enforces, and those that a server without
/// `--admission-control-config-file` inherits. Each is a PodSecurityConfiguration in JSON.
package struct PodSecurityRecords: Sendable {
    private struct Record: Codable {
        let document: String
        /// False if the server has inherited it.
        let isOwn: Bool
    }

    private static let defaultKey: Bytes = Bytes("/martlet/pod-security/default".utf8)

    private let store: any Store

    package init(_ store: any Store) { self.store = store }

    static func key(_ server: String) -> Bytes {
        Bytes("/martlet/pod-security/servers/\(server)".utf8)
    }

    /// Records what a server enforces. The default outlasts the removal of the server that gave
    /// it, and ends only when the last such server starts without it.
    func publish(_ document: String?, isOwn: Bool, of server: String) async throws {
        let former: Record? = try await record(of: server)
        guard document != nil || former != nil else { return }
        let value: Bytes? = try document.map {
            try JoinCoding.encode(Record(document: $0, isOwn: isOwn))
        }
        var mutations: [CommitRequest.Mutation] = [Self.set(Self.key(server), to: value)]
        var shared: String? = isOwn ? document : nil
        if shared != nil || former?.isOwn == true {
            for other in try await ServerList(store).all() where other.name != server {
                guard shared == nil, let found = try await record(of: other.name), found.isOwn
                else { continue }
                shared = found.document
            }
            mutations.append(Self.set(Self.defaultKey, to: shared.map { Bytes($0.utf8) }))
        }
        try await store.apply(mutations)
    }

    /// Reports the default now and after each change, until the task is cancelled.
    func followDefault(_ body: (String?) async -> Void) async {
        await store.follow(Self.defaultKey) { found in
            await body(found.first.map { String(decoding: $0.value, as: UTF8.self) })
        }
    }

    /// The servers' names, in one group for each configuration that is enforced.
    package func groups() async throws -> [[String]] {
        var groups: [(document: JSON, names: [String])] = []
        for server in try await ServerList(store).all() {
            let text: String = try await record(of: server.name)?.document ?? "null"
            // Untyped: a configuration file is not an object.
            let document: JSON = try JSON.parse(Bytes(text.utf8))
            if let index = groups.firstIndex(where: { $0.document == document }) {
                groups[index].names.append(server.name)
            } else {
                groups.append((document, [server.name]))
            }
        }
        return groups.map(\.names)
    }

    private func record(of server: String) async throws -> Record? {
        guard let found: KeyValue = try await store.record(Self.key(server)) else { return nil }
        return try JoinCoding.decode(found.value) as Record
    }

    private static func set(_ key: Bytes, to value: Bytes?) -> CommitRequest.Mutation {
        value.map { .put(key: key, value: $0, lease: 0) } ?? .delete(key: key)
    }
}
