import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Rewinding
import Store

extension HistoryRequest {
    func history() async throws(APIError) -> JSON {
        let subject: ObjectName = try query.subject()
        try await caller.requireRead("get", subject)
        let past: Past = try await caller.visible(try await Past(store), for: subject.access("get"))
        let (showsSecrets, hidesStatus) = (
            try query.flag("showSecrets"), try query.flag("hideStatus")
        )
        let (limit, start) = (try query.limit(default: 100), try query.number("continue"))
        var timeline = Timeline(past, subject, from: start)
        var result: JSON = ["oldest": try await past.point(past.oldest)]
        var items: [JSON] = []
        var budget: SizeBudget = .answer
        var position: Int64 = timeline.position
        let values = PastValues(self, past)
        var hidesValues: Bool = false
        while var change: ObjectChange = try await timeline.next() {
            let isUpdate: Bool = change.before != nil && change.after != nil
            if hidesStatus, isUpdate, change.fields.allSatisfy(\.isStatus) { continue }
            guard items.count < limit, !budget.isSpent else {
                result["continue"] = .integer(position)
                break
            }
            try await values.conceal(&change, from: timeline.position, to: change.revision)
            hidesValues = hidesValues || change.hidesValues
            let item: JSON = change.json(showsSecrets: showsSecrets)
            budget.charge(item)
            items.append(item)
            position = timeline.position
        }
        if items.isEmpty, start == nil { throw try await past.missing(subject) }
        result["items"] = .array(items)
        result["notes"] = .array(hidesValues ? [.string(PastValues.note)] : [])
        return result
    }

    func revision(_ past: Past) async throws(APIError) -> JSON {
        var notes: [JSON] = []
        let revision: Int64 = try await query.resolve("at", past, &notes)
        var result: JSON = try await past.point(revision)
        result["oldest"] = try await past.point(past.oldest)
        result["now"] = .string(now.rfc3339Micro)
        result["notes"] = .array(notes)
        return result
    }

    func diff(_ past: Past) async throws(APIError) -> JSON {
        guard query("from") != nil else { throw .badRequest("from is required") }
        var notes: [JSON] = []
        let ranges: [Caller.Readable] = try await caller.readableRanges(
            in: try query.namespace(), past, &notes)
        let from: Int64 = try await query.resolve("from", past, &notes)
        let to: Int64 = try await query.resolve("to", past, &notes)
        guard from <= to else {
            throw .badRequest("from (revision \(from)) is later than to (revision \(to))")
        }
        let (showsSecrets, limit) = (
            try query.flag("showSecrets"), try query.limit(default: HistoryQuery.itemsMax)
        )
        var items: [JSON] = []
        var budget: SizeBudget = .answer
        var changed: [(key: Bytes, from: Int64)] = []
        for (range, oldest) in ranges where oldest <= to {
            let from: Int64 = max(from, oldest)
            changed += try await past.changedKeys(range, from: from, to: to).map { ($0, from) }
        }
        // What people and pipelines changed comes before what controllers made of it.
        let writes: [Bytes: ClientWrite] =
            changed.isEmpty ? [:] : try await lastWrites(from: from, to: to, past)
        let direct = changed.filter { writes[$0.key]?.start ?? 0 > $0.from }
        let values = PastValues(self, past)
        var hidesValues: Bool = false
        for (key, from) in direct + changed.filter({ writes[$0.key]?.start ?? 0 <= $0.from }) {
            guard let name = ObjectName(key: key) else { continue }
            var change = ObjectChange(subject: name)
            change.before = try await past.object(name, at: from)
            change.after = try await past.object(name, at: to)
            if writes[key] == nil, change.nature == .heartbeat { continue }
            if let write: ClientWrite = writes[key], write.start > from {
                (change.time, change.author) = (write.time, write.author)
            }
            try await values.conceal(&change, from: from, to: to)
            let item: JSON = change.json(showsSecrets: showsSecrets)
            let isSame: Bool = change.before?.uid == change.after?.uid
            if isSame, (item["fields"]?.elements ?? []).allSatisfy(Self.isHeartbeat) { continue }
            guard items.count < limit, !budget.isSpent else {
                notes.append(.string("only the first \(items.count) objects are shown"))
                break
            }
            hidesValues = hidesValues || change.hidesValues
            budget.charge(item)
            items.append(item)
            noteListed(name)
            if showsSecrets, name.kind == .secret { touched?.add("get", name) }
        }
        if hidesValues { notes.append(.string(PastValues.note)) }
        var noted: Set<AccessRequest> = []
        for revision in [from, to] {
            for kind in try await past.lostKinds(in: try query.namespace(), at: revision)
            where noted.insert(kind).inserted {
                guard try await caller.may(kind),
                    try await caller.visible(past, for: kind).oldest <= revision
                else { continue }
                notes.append(.string(Past.note(lost: kind)))
            }
        }
        let (first, last): (JSON, JSON) = (try await past.point(from), try await past.point(to))
        return ["from": first, "to": last, "items": .array(items), "notes": .array(notes)]
    }

    /// The objects that were deleted last and have not been created again.
    func deleted(_ past: Past) async throws(APIError) -> JSON {
        var notes: [JSON] = []
        let ranges: [Caller.Readable] = try await caller.readableRanges(
            in: try query.namespace(), past, &notes)
        let (includesOwned, limit) = (try query.flag("owned"), try query.limit(default: 200))
        var latest: [Bytes: Int64] = [:]
        try await past.deletions(around: query("namespace") == nil ? nil : ranges.map(\.keys)) {
            event in
            let key: Bytes = event.keyValue.key
            let revision: Int64 = event.keyValue.modRevision
            guard ranges.contains(where: { $0.keys.contains(key) && $0.oldest < revision }),
                let value = event.previous,
                includesOwned || (try? Object.decode(value))?.controllerOwner == nil
            else { return }
            latest[key] = revision
            guard latest.count > 4 * HistoryQuery.itemsMax else { return }
            let median: Int64 = latest.values.sorted()[latest.count / 2]
            latest = latest.filter { $0.value > median }
        }
        var items: [JSON] = []
        for (key, revision) in latest.sorted(by: { $0.value > $1.value }) where items.count < limit
        {
            guard let name = ObjectName(key: key), try await past.value(key, at: past.newest) == nil
            else { continue }
            // In the cluster's list, a deleted namespace stands for its contents.
            if name.kind.isNamespaced, query("namespace") == nil, !includesOwned {
                let home: Bytes = ResourceKind.namespace.key(namespace: "", name: name.namespace)
                if try await past.value(home, at: past.newest) == nil { continue }
            }
            var change = ObjectChange(subject: name, revision: revision)
            let start: Int64 = try await past.attribute(&change)
            // Whoever asked for the deletion matters more than the controller that finished it.
            var timeline = Timeline(past, name, from: start - 1)
            while change.author?.isController == true, let earlier = try await timeline.next(),
                earlier.after?.isBeingDeleted == true
            {
                if earlier.before?.isBeingDeleted == false { change.author = earlier.author }
            }
            items.append(change.json(withFields: false))
            noteListed(name)
        }
        return ["items": .array(items), "notes": .array(notes)]
    }

    /// An object in the answer stands for a list of its kind in its namespace.
    private func noteListed(_ name: ObjectName) {
        let isOwnNamespace: Bool = name.kind == .namespace && query("namespace") != nil
        touched?.add(isOwnNamespace ? "get" : "list", name)
    }

    private static func isHeartbeat(_ field: JSON) -> Bool {
        let path: String = field["path"]?.stringValue ?? ""
        return path == "spec.renewTime" || path.hasSuffix(".lastHeartbeatTime")
    }
}
