import Basics
import Documents
import Kinds
import Objects
import Store

/// Stored objects that are collected for a plan or a fork, up to a limit.
struct ObjectCopy {
    static let bytesMax: Int = 512 << 20
    static var tooLarge: APIError {
        .tooLarge("the cluster's objects take over \(bytesMax >> 20) MiB")
    }

    private let hidesSecrets: Bool
    private let secrets: KeyRange = ResourceKind.secret.prefix()
    private var values: [Bytes: Bytes] = [:]
    private var bytes: Int = 0

    /// A hidden Secret keeps its keys, on which pods depend.
    init(hidesSecrets: Bool) { self.hidesSecrets = hidesSecrets }

    /// In the order of their keys.
    func objects(in keys: KeyRange) -> [PlanQuestion.Stored] {
        values.lazy.filter { keys.contains($0.key) }.sorted { isOrderedBefore($0.key, $1.key) }
    }

    mutating func read(
        _ keys: KeyRange, _ past: Past, at revision: Int64, where isWanted: (KeyValue) -> Bool
    ) async throws(APIError) {
        try await past.scan(RangeRequest(keys, revision: revision)) { stored throws(APIError) in
            if isWanted(stored) { try add(stored) }
        }
    }

    /// Does nothing if it has the key already.
    mutating func add(_ stored: KeyValue) throws(APIError) {
        guard values[stored.key] == nil else { return }
        bytes += stored.value.count
        guard bytes <= Self.bytesMax else { throw Self.tooLarge }
        guard hidesSecrets, secrets.contains(stored.key) else {
            values[stored.key] = stored.value
            return
        }
        guard var secret = try? Object.decode(stored, as: .secret) else { return }
        // A certificate is public, and a plan checks its dates.
        for key in secret.json["data"]?.objectValue?.keys ?? [] where key != "tls.crt" {
            secret.json.set("", at: "data", key)
        }
        values[stored.key] = secret.encodeStored()
    }
}
