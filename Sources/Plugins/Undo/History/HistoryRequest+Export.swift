import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

/// Copies of the whole cluster.
extension HistoryRequest {
    /// Every object at one revision, for `martlet fork`.
    func export(_ past: Past) async throws(APIError) -> JSON {
        try await caller.requireReadOfEverything()
        var notes: [JSON] = []
        let revision: Int64 = try await query.resolve("at", past, &notes)
        if let problem: String = notes.first?.stringValue { throw .badRequest(problem) }
        try await PastValues(self, past).require(in: "", at: revision)
        let objects: [PlanQuestion.Stored] = try await copy(past, at: revision, hidesSecrets: false)
        try await caller.authorizeExport(of: objects.map { $0.key }, past, at: revision)
        for kind in Kinds.all { touched?.add("list", ObjectName(kind, namespace: "", name: "")) }
        let items: [JSON] = objects.map {
            ["key": .string(Base64.encode($0.key)), "value": .string(Base64.encode($0.value))]
        }
        return ["revision": .integer(revision), "items": .array(items)]
    }

    func scan(
        _ keys: KeyRange, _ past: Past, at revision: Int64, _ visit: (KeyValue) -> Void
    )
        async throws(APIError)
    {
        var bytes: Int = 0
        try await past.scan(RangeRequest(keys, revision: revision)) { stored throws(APIError) in
            bytes += stored.value.count
            guard bytes <= ObjectCopy.bytesMax else { throw ObjectCopy.tooLarge }
            visit(stored)
        }
    }

    /// All objects but Events.
    func copy(_ past: Past, at revision: Int64, hidesSecrets: Bool) async throws(APIError)
        -> [PlanQuestion.Stored]
    {
        let events: KeyRange = ResourceKind.event.prefix()
        var copy = ObjectCopy(hidesSecrets: hidesSecrets)
        try await copy.read(.prefix(Bytes("/registry/".utf8)), past, at: revision) {
            !events.contains($0.key)
        }
        return copy.objects(in: .all)
    }
}
