import Basics
import Documents
import Identity
import Journal
import Objects
import Rewinding

extension HistoryRequest {
    private static let objectsShownMax: Int = 200

    /// What people and pipelines did, one item for each action, newest first.
    func changes(_ past: Past) async throws(APIError) -> JSON {
        var notes: [JSON] = []
        let author: String? = try query.flag("mine") ? user.name : nil
        if author == nil {
            _ = try await caller.readableRanges(in: try query.namespace(), past, &notes)
        }
        // Asking for more than is retained is usual here, and the answer has the real start.
        var ignored: [JSON] = []
        let since: Int64 = try await query.resolve("since", default: "1h", past, &ignored)
        let until: Int64 = try await query.resolve("until", past, &notes)
        guard since <= until else {
            throw .badRequest("since (revision \(since)) is later than until (revision \(until))")
        }
        let limit: Int = try query.limit(default: 200)
        var scan = WriteScan(past, from: until, namespace: try query.namespace())
        let access = ReadAccess(self, past)
        var items: [JSON] = []
        var goal: Int = limit
        // One action more than is shown, because the oldest may be cut off.
        while true {
            let hasMore: Bool = try await scan.advance(to: since)
            guard !hasMore || scan.count > goal else { continue }
            let writes = scan.writes.filter { author == nil || $0.author.user == author }
            items = try await describe(Action.group(writes), limit: limit + 1, access)
            if !hasMore || items.count > limit { break }
            goal = 2 * scan.count
        }
        var result: JSON = ["since": try await past.point(max(scan.position, since))]
        if items.count > limit {
            items.removeLast()
            result["continue"] = items.last?["before"]
        } else if scan.position > max(since, past.oldest) {
            result["continue"] = .integer(scan.position)
        }
        result["user"] = author.map(JSON.string)
        result["items"] = .array(items)
        result["notes"] = .array(notes)
        return result
    }

    private func describe(
        _ actions: [Action], limit: Int, _ access: ReadAccess
    ) async throws(APIError) -> [JSON] {
        var items: [JSON] = []
        for action in actions.reversed() where items.count < limit {
            var objects: [JSON] = []
            var count: Int = 0
            let all: [[ClientWrite]] = action.writesByObject
            for writes in all.filter({ $0[0].record == nil }) + all.filter({ $0[0].record != nil })
            {
                guard let (oldest, verb) = try await access.reach(writes[0].subject),
                    oldest < writes[0].start
                else { continue }
                touched?.add(verb, writes[0].subject)
                count += 1
                if count <= Self.objectsShownMax { objects.append(Self.summary(writes)) }
            }
            guard count > 0 else { continue }
            let first: ClientWrite = action.first
            items.append([
                "revision": .integer(first.start), "before": .integer(first.start - 1),
                "time": .string(first.time.rfc3339Micro), "user": .string(first.author.user),
                "manager": .string(first.author.manager), "command": .string(action.command),
                "count": .integer(Int64(count)), "objects": .array(objects),
                "program": .bool(first.isByProgram),
            ])
        }
        return items
    }

    /// The net change of all writes to one object.
    static func summary(_ writes: [ClientWrite]) -> JSON {
        var operation: String = writes.contains(where: \.isDeletion) ? "replaced" : "updated"
        if writes[0].isCreation { operation = "created" }
        if writes.last(where: { $0.isDeletion || $0.isCreation })?.isDeletion == true {
            operation = "deleted"
        }
        var seen: Set<String> = []
        let paths: [String] = writes.flatMap(\.paths).filter { seen.insert($0).inserted }
        var json: JSON = writes[0].subject.json
        json["operation"] = .string(operation)
        json["paths"] = .array(paths.prefix(ClientWrite.pathsMax).map(JSON.string))
        if writes[0].record != nil { json["helmRecord"] = true }
        return json
    }

    /// The last write by a person or a pipeline to each key, as far as the budget reaches.
    func lastWrites(
        from: Int64, to: Int64, _ past: Past
    ) async throws(APIError) -> [Bytes: ClientWrite] {
        var scan = WriteScan(past, from: to, namespace: try query.namespace())
        while try await scan.advance(to: from) {}
        return Dictionary(scan.writes.map { ($0.subject.key, $0) }) { $1 }
    }
}
