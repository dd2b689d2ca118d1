import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Rewinding
import Store

extension HistoryRequest {
    private static let itemsMax: Int = 5000

    func limit(default count: Int) throws(APIError) -> Int {
        min(try number("limit").map { Int(clamping: $0) } ?? count, Self.itemsMax)
    }

    func history() async throws(APIError) -> JSON {
        let subject: ObjectName = try subject()
        try await requireRead("get", subject)
        let past: Past = try await visible(try await Past(store), for: subject.access("get"))
        let (showsSecrets, hidesStatus) = (try flag("showSecrets"), try flag("hideStatus"))
        let (limit, start) = (try limit(default: 100), try number("continue"))
        var timeline = Timeline(past, subject, from: start)
        var result: JSON = ["oldest": try await oldest(past)]
        var items: [JSON] = []
        var budget: SizeBudget = .answer
        var position: Int64 = timeline.position
        while let change: ObjectChange = try await timeline.next() {
            let isUpdate: Bool = change.before != nil && change.after != nil
            if hidesStatus, isUpdate, change.fields.allSatisfy(\.isStatus) { continue }
            guard items.count < limit, !budget.isSpent else {
                result["continue"] = .integer(position)
                break
            }
            let item: JSON = change.json(showsSecrets: showsSecrets)
            budget.charge(item)
            items.append(item)
            position = timeline.position
        }
        if items.isEmpty, start == nil { throw try await missing(subject, past) }
        result["items"] = .array(items)
        return result
    }

    func revision(_ past: Past) async throws(APIError) -> JSON {
        var notes: [JSON] = []
        let revision: Int64 = try await resolve("at", past, &notes)
        var result: JSON = try await point(revision, past)
        result["oldest"] = try await oldest(past)
        result["now"] = .string(now.rfc3339Micro)
        result["notes"] = .array(notes)
        return result
    }

    func diff(_ past: Past) async throws(APIError) -> JSON {
        guard query("from") != nil else { throw .badRequest("from is required") }
        var notes: [JSON] = []
        let ranges: [Readable] = try await readableRanges(past, &notes)
        let from: Int64 = try await resolve("from", past, &notes)
        let to: Int64 = try await resolve("to", past, &notes)
        guard from <= to else {
            throw .badRequest("from (revision \(from)) is later than to (revision \(to))")
        }
        let (showsSecrets, limit) = (try flag("showSecrets"), try limit(default: Self.itemsMax))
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
        for (key, from) in direct + changed.filter({ writes[$0.key]?.start ?? 0 <= $0.from }) {
            guard let name = ObjectName(key: key) else { continue }
            var change = ObjectChange(subject: name)
            change.before = try await past.object(name, at: from)
            change.after = try await past.object(name, at: to)
            let isSame: Bool = change.before?.uid == change.after?.uid
            if isSame, change.fields.allSatisfy(Self.isHeartbeat) { continue }
            guard items.count < limit, !budget.isSpent else {
                notes.append(.string("only the first \(items.count) objects are shown"))
                break
            }
            if let write: ClientWrite = writes[key], write.start > from {
                (change.time, change.author) = (write.time, write.author)
            }
            let item: JSON = change.json(showsSecrets: showsSecrets)
            budget.charge(item)
            items.append(item)
            noteListed(name)
            if showsSecrets, name.kind == .secret { touched?.add("get", name) }
        }
        var noted: Set<AccessRequest> = []
        for revision in [from, to] {
            for kind in try await past.lostKinds(in: try namespace(), at: revision)
            where noted.insert(kind).inserted {
                guard try await authorizer.allows(user, kind),
                    try await visible(past, for: kind).oldest <= revision
                else { continue }
                notes.append(.string(Past.note(lost: kind)))
            }
        }
        let (first, last): (JSON, JSON) = (try await point(from, past), try await point(to, past))
        return ["from": first, "to": last, "items": .array(items), "notes": .array(notes)]
    }

    /// The objects that were deleted last and have not been created again.
    func deleted(_ past: Past) async throws(APIError) -> JSON {
        var notes: [JSON] = []
        let ranges: [Readable] = try await readableRanges(past, &notes)
        let (includesOwned, limit) = (try flag("owned"), try limit(default: 200))
        var latest: [Bytes: Int64] = [:]
        try await past.deletions(in: .prefix(Bytes("/registry/".utf8)), after: 0) { event in
            let key: Bytes = event.keyValue.key
            let revision: Int64 = event.keyValue.modRevision
            guard ranges.contains(where: { $0.keys.contains(key) && $0.oldest < revision }),
                let value = event.previous,
                includesOwned || (try? Object.decode(value))?.controllerOwner == nil
            else { return }
            latest[key] = revision
            guard latest.count > 4 * Self.itemsMax else { return }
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

    func missing(_ subject: ObjectName, _ past: Past) async throws(APIError) -> APIError {
        var error: APIError = .notFound(subject.kind, subject.name)
        if !subject.namespace.isEmpty { error.message += " in namespace \(subject.namespace)" }
        error.message += "; " + (try await retentionText(past))
        return error
    }

    func retentionText(_ past: Past) async throws(APIError) -> String {
        let time: String = try await past.oldestTime()?.rfc3339 ?? "unknown"
        return "the oldest time available is \(time) (revision \(past.oldest))"
            + (past.isNarrowed ? "; the time before this namespace needs cluster-wide access" : "")
    }

    private static func isHeartbeat(_ field: FieldChange) -> Bool {
        field.path == "spec.renewTime" || field.path.hasSuffix(".lastHeartbeatTime")
    }

    typealias Readable = (keys: KeyRange, oldest: Int64)

    /// The keys of the requested namespace, or of the cluster, that the user may list.
    func readableRanges(
        _ past: Past, _ notes: inout [JSON]
    ) async throws(APIError) -> [Readable] {
        let namespace: String = try namespace()
        var ranges: [Readable] = []
        var denied: Int = 0
        for kind in Kinds.all where kind != .event {
            let isOwn: Bool = kind == .namespace && !namespace.isEmpty
            guard namespace.isEmpty || kind.isNamespaced || isOwn else { continue }
            let name = ObjectName(kind, namespace: namespace, name: namespace)
            let access: AccessRequest = name.access(isOwn ? "get" : "list")
            if try await authorizer.allows(user, access) {
                let keys: KeyRange = isOwn ? .key(name.key) : kind.prefix(namespace: namespace)
                ranges.append((keys, try await visible(past, for: access).oldest))
            } else {
                denied += 1
            }
        }
        guard !ranges.isEmpty else {
            let scope: String =
                namespace.isEmpty ? "at the cluster scope" : "in the namespace \"\(namespace)\""
            throw .forbidden("forbidden: User \"\(user.name)\" cannot list any resource \(scope)")
        }
        if denied > 0 { notes.append(.string("kinds omitted for lack of permission: \(denied)")) }
        return ranges
    }

    /// The revision that a parameter names; without it and a default, the newest.
    func resolve(
        _ name: String, default fallback: String? = nil, _ past: Past, _ notes: inout [JSON]
    ) async throws(APIError) -> Int64 {
        guard let text: String = query(name) ?? fallback else { return past.newest }
        switch Moment(text, now: now) {
        case .revision(let revision)?:
            guard revision <= past.newest else {
                throw .badRequest("revision \(revision) is after the newest, \(past.newest)")
            }
            if revision >= past.oldest { return revision }
        case .time(let time)?:
            if let first: WallTime = try await past.oldestTime(), time >= first {
                return try await past.revision(at: time)
            }
        case nil:
            throw .badRequest(
                "\(name): \"\(text)\" is not a revision, a duration such as 10m, or a time such "
                    + "as 2026-01-02T15:04:05Z")
        }
        let limit: String = try await retentionText(past)
        notes.append(.string("\(text) is before the retained history; \(limit)"))
        return past.oldest
    }

    private func oldest(_ past: Past) async throws(APIError) -> JSON {
        try await point(past.oldest, past)
    }

    func point(_ revision: Int64, _ past: Past) async throws(APIError) -> JSON {
        var time: WallTime? = try await past.time(at: revision)
        if time == nil { time = try await past.oldestTime() }
        var json: JSON = ["revision": .integer(revision)]
        json["time"] = time.map { .string($0.rfc3339Micro) }
        return json
    }
}
