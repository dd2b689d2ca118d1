import AgentCore
import Basics
import Crypto
package import Documents
import HostState
import Store

extension SavedPods {
    /// How long a start waits for the store if it could do without.
    private static let patienceMilliseconds: UInt64 = 2_000

    /// Reads a range for a pod. If the store fails or is slow, returns its last answer instead.
    /// A refusal is never hidden.
    func read(_ range: KeyRange, from store: any Store, for uid: String) async throws(StoreError)
        -> [KeyValue]
    {
        let digest = SHA256.hash(data: [range.end == .single ? 0 : 1] + range.start)
        let name: String =
            "read-" + digest.map { PodNetwork.hexadecimal(UInt64($0), digits: 2) }.joined()
        let answer = Watched<Result<RangeResponse, StoreError>?>(nil)
        store.range(RangeRequest(range)) { [isServerAway] result in
            if case .success = result { isServerAway.withLock { $0 = false } }
            answer.update { $0 = result }
        }
        if !isServerAway.withLock({ $0 }) {
            await answer.wait(milliseconds: Self.patienceMilliseconds) { $0 != nil }
        }
        if answer.value == nil {
            isServerAway.withLock { if answer.value == nil { $0 = true } }
            if let values = await recall(name, for: uid) { return values }
            await answer.wait { $0 != nil }
        }
        switch answer.value ?? .failure(StoreError(.cancelled, "the agent is stopping")) {
        case .success(let response):
            remember(response.keyValues, as: name, for: uid)
            return response.keyValues
        case .failure(let error):
            guard PodRoster.mayRecall(after: error), let values = await recall(name, for: uid)
            else {
                throw error
            }
            return values
        }
    }

    /// Keeps a pod's ServiceAccount tokens, by their source in its volumes.
    package func save(tokens: [JSON: String], of uid: String) {
        guard !tokens.isEmpty else { return }
        let values: [KeyValue] = tokens.map { KeyValue($0.bytes(), Bytes($1.utf8), revision: 0) }
        remember(values.sorted { isOrderedBefore($0.key, $1.key) }, as: "tokens-" + uid, for: uid)
    }

    /// The tokens that were saved last, expired or not. Nil unless the server is away.
    package func tokens(of uid: String) async -> [JSON: String]? {
        guard isServerAway.withLock({ $0 }), let values = await recall("tokens-" + uid, for: uid)
        else {
            return nil
        }
        var tokens: [JSON: String] = [:]
        for entry in values {
            guard let source = try? JSON.parse(entry.key) else { return nil }
            tokens[source] = String(decoding: entry.value, as: UTF8.self)
        }
        return tokens
    }
}
