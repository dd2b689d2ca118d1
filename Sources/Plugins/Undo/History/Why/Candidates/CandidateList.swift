import Basics
import Diagnosis
import Documents
import Journal
import Kinds
import Objects
import Rewinding

/// An action, with the writes to each of its objects that the caller may read.
struct VisibleAction {
    static let objectsShownMax: Int = 8

    let action: Action
    var objects: [[ClientWrite]] = []

    /// The form that the API gives out, with the first of these objects.
    func json(showing shown: some Sequence<[ClientWrite]>) -> JSON {
        let first = action.first
        return [
            "revision": .integer(first.start), "time": .string(first.time.rfc3339Micro),
            "user": .string(first.author.user), "command": .string(action.command),
            "lastRevision": .integer(action.last.revision),
            "objects": .array(shown.prefix(Self.objectsShownMax).map(HistoryRequest.summary)),
        ]
    }
}

/// Turns the actions that have been read into the `candidates` of one finding.
struct CandidateList {
    /// Their own labels and annotations steer nothing.
    private static let plainKinds: [ResourceKind] = [
        .deployment, .statefulSet, .daemonSet, .cronJob, .job, .configMap, .secret,
    ]

    let circumstances: Circumstances
    /// By their numbers.
    let actions: [Int64: VisibleAction]
    let readable: ReadablePast

    /// One for each action and each image, in no order.
    func all() async throws(APIError) -> [Candidate] {
        var all = actions.values.compactMap(candidate)
        var seen: Set<String> = []
        for image in circumstances.images where seen.insert(image.after).inserted {
            let time = try await readable.past.time(at: image.revision)
            let relation = max(.input, circumstances.neighbourhood.relation(of: image.workload))
            var one = Candidate(
                image.revision...image.revision, at: time ?? circumstances.onset.time,
                image.workload, relation)
            one.image = image
            all.append(one)
        }
        return all
    }

    /// Notes the objects that it names for the audit log.
    func json(_ candidate: Candidate) async throws(APIError) -> JSON {
        var json: JSON = ["time": .string(candidate.time.rfc3339Micro), "linked": true]
        if let image = candidate.image {
            let isShown: Bool = try await readable.values.mayShow(
                in: image.workload.namespace, at: image.revision - 1)
            let before: JSON = isShown ? .string(image.before) : ObjectChange.hidden
            json["image"] = [
                "name": .string(image.name), "before": before,
                "after": .string(image.after), "workload": image.workload.json,
            ]
        } else if let visible = actions[candidate.revisions.lowerBound] {
            var shown = objects(of: visible).prefix(VisibleAction.objectsShownMax).map(\.writes)
            for writes in shown {
                try await readable.access.require(writes[0].subject, at: writes[0].start)
            }
            var linked: Int?
            for (index, writes) in shown.enumerated() where linked == nil {
                if try await isLinked(writes) { linked = index }
            }
            if let linked { shown.insert(shown.remove(at: linked), at: 0) }
            json = visible.json(showing: shown)
            json["linked"] = .bool(linked != nil)
            json["count"] = .integer(Int64(visible.objects.count { $0[0].record == nil }))
        }
        json["relation"] = .string("\(candidate.relation)")
        return json
    }

    private func isLinked(_ writes: [ClientWrite]) async throws(APIError) -> Bool {
        let (first, last) = (writes[0], writes[writes.count - 1])
        if writes.allSatisfy(Self.isNote) || first.subject.kind == .namespace && first.isCreation {
            return false
        }
        let revisions = [first.start - 1, last.revision].filter { $0 >= readable.past.oldest }
        return try await circumstances.neighbourhood.isLinked(
            ObjectID(first.subject), around: revisions, readable)
    }

    private func candidate(_ visible: VisibleAction) -> Candidate? {
        let (all, action) = (objects(of: visible), visible.action)
        guard let (writes, relation) = all.first else { return nil }
        var one = Candidate(
            action.first.start...action.last.revision, at: writes[0].time,
            ObjectID(writes[0].subject), relation)
        one.isByProgram = action.first.isByProgram
        one.isAddition = all.allSatisfy { writes, relation in
            let kind = writes[0].subject.kind
            let restricts = kind == .networkPolicy || relation == .policy || relation == .cluster
            return writes.allSatisfy(\.isCreation) && (!restricts || kind == .namespace)
        }
        return one
    }

    /// Nearest first, and without Helm's records.
    private func objects(of visible: VisibleAction) -> [(writes: [ClientWrite], relation: Relation)]
    {
        visible.objects.filter { $0[0].record == nil }.map { writes in
            let relation = circumstances.neighbourhood.relation(of: ObjectID(writes[0].subject))
            return (writes, writes.allSatisfy(Self.isNote) ? max(relation, .unused) : relation)
        }.sorted { $0.1 < $1.1 }
    }

    private static func isNote(_ write: ClientWrite) -> Bool {
        plainKinds.contains(write.subject.kind)
            && (1..<ClientWrite.pathsMax).contains(write.paths.count)
            && write.paths.allSatisfy { $0.hasPrefix("metadata.") }
    }
}
