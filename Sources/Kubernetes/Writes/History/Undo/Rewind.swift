import Basics
import CustomResources
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Store

/// Decides what takes each of many objects back to an earlier state.
///
/// It takes back what API clients did. What controllers made of that, they redo by themselves.
final class Rewind {
    /// Reads of versions in one call.
    private static let stepsMax: Int = 250_000
    /// These describe what is running, not what was asked for.
    private static let transientKinds: Set<ResourceKind> = [
        .event, .csiNode, .csiStorageCapacity, .volumeAttachment, .resourceSlice, .ipAddress,
        .certificateSigningRequest,
    ]

    let request: HistoryRequest
    let past: Past
    let plan: UndoPlan
    let sight: Sight
    let kinds: PastKinds
    let prunes: Bool
    /// An empty name stands for all objects of the kind.
    private let excluded: [ObjectName]
    private var steps: Int = 0
    private var considered: Set<Bytes> = []
    var returning: [Restoration.Item] = []
    var restoredNamespaces: Set<String> = []
    /// The kinds of the definitions that this rewind writes, by the definition's name.
    var definitions: [String: [ResourceKind]] = [:]
    /// Why nothing can be restored into a namespace or definition, by its key.
    var obstacles: [Bytes: String?] = [:]

    init(_ request: HistoryRequest, _ past: Past) throws(APIError) {
        (self.request, self.past) = (request, past)
        (plan, sight, kinds) = (UndoPlan(request, past), Sight(request, past), PastKinds(past))
        prunes = try request.flag("prune")
        var excluded: [ObjectName] = []
        for text in request.query("exclude")?.split(separator: ",") ?? [] {
            let kind: ResourceKind = try HistoryRequest.kind(
                named: String(text.prefix { $0 != "/" }))
            let name = String(text.drop { $0 != "/" }.dropFirst())
            excluded.append(ObjectName(kind, namespace: "", name: name))
        }
        self.excluded = excluded
    }

    /// The plan, once all objects have been considered.
    func finish() async throws(APIError) -> UndoPlan {
        var restoration = Restoration(request, past, plan)
        try await restoration.add(withoutOrphans(returning))
        return plan
    }

    func step() throws(APIError) {
        steps += 1
        guard steps > Self.stepsMax else { return }
        throw .tooLarge(
            "a rewind reads at most \(Self.stepsMax) versions; choose a later time or one "
                + "namespace")
    }

    /// True the first time that it is asked about an object that a rewind may write.
    func takes(_ name: ObjectName) -> Bool {
        rewinds(name.kind, in: name.namespace) && considered.insert(name.key).inserted
    }

    func rewinds(_ kind: ResourceKind, in namespace: String) -> Bool {
        guard kind == .lease else { return !Self.transientKinds.contains(kind) }
        return namespace.isEmpty
            ? !restoredNamespaces.isEmpty : restoredNamespaces.contains(namespace)
    }

    /// Names an excluded object as left out.
    func skips(_ name: ObjectName) -> Bool {
        let isExcluded: Bool = excluded.contains {
            $0.kind == name.kind && ($0.name.isEmpty || $0.name == name.name)
        }
        if isExcluded { plan.leaveOut(name, "it is excluded") }
        return isExcluded
    }

    /// The object in the kind that it will have after the commit.
    func object(_ name: ObjectName, at revision: Int64) async throws(APIError) -> Object? {
        try step()
        return try await past.object(name, at: revision).map(retyped)
    }

    func retyped(_ object: Object) -> Object {
        guard object.kind.custom != nil, let versions = definitions[object.kind.qualifiedPlural],
            let kind: ResourceKind = versions.first(where: {
                $0.apiVersion == object.json["apiVersion"]?.stringValue
            }) ?? versions.first
        else { return object }
        return Object(kind: kind, json: object.json, revision: object.revision)
    }

    /// A pod or EndpointSlice that its controller keeps up by itself.
    static func isDerived(_ object: Object) -> Bool {
        (object.kind == .pod || object.kind == .endpointSlice) && object.controllerOwner != nil
    }

    // MARK: - One object

    /// Plans the way from the object's present state to that at the revision.
    func consider(_ name: ObjectName, at base: Int64) async throws(APIError) {
        guard takes(name) else { return }
        let now: Object? = try await object(name, at: past.newest)
        if let now, Self.isDerived(now) { return }
        guard let then: Object = try await object(name, at: base) else {
            if let now, try await wasAskedFor(now) { try await considerNewer(now, at: base) }
            return
        }
        guard !then.isBeingDeleted, !Self.isDerived(then) else { return }
        guard let now else { return try await restore(then, at: base) }
        guard now.uid == then.uid else { return try await putBack(then, over: now, at: base) }
        guard !ObjectChange(subject: name, before: now, after: then).edits.isEmpty else { return }
        var reversal = Reversal(try await now.presented(as: now.kind))
        var timeline = Timeline(past, name)
        while let change: ObjectChange = try await timeline.next(), change.revision > then.revision,
            let before: Object = change.before, let after: Object = change.after
        {
            try step()
            if change.author?.isComponent != true, !change.isEcho(edits: change.edits) {
                try await reversal.takeBack(from: before, to: after)
            }
            if before.revision <= then.revision { break }
        }
        try await revert(reversal, at: base)
    }

    /// Whether a person or a pipeline created the object.
    private func wasAskedFor(_ object: Object) async throws(APIError) -> Bool {
        guard object.controllerOwner == nil, object.kind != .node, !object.isBeingDeleted,
            object.annotation("pv.kubernetes.io/provisioned-by") == nil,
            let value: KeyValue = try await past.value(object.key, at: past.newest)
        else { return false }
        var creation = ObjectChange(subject: ObjectName(object), revision: value.createRevision)
        try await past.attribute(&creation)
        return creation.author?.isComponent != true
    }

    private func considerNewer(_ object: Object, at base: Int64) async throws(APIError) {
        var removes: Bool = prunes
        // Helm would take the newest record for the present state of the release.
        if !removes, let record = HelmRecord(object) {
            removes = try await past.count(.prefix(record.stem.key), at: base) > 0
        }
        guard removes else {
            return plan.leaveOut(ObjectName(object), "it is newer; --prune removes it")
        }
        try remove(object)
    }

    func remove(_ object: Object) throws(APIError) {
        guard !skips(ObjectName(object)) else { return }
        try plan.hold(object)
        var shown: Object = object
        shown.json["status"] = nil
        shown.metadata["managedFields"] = nil
        plan.add(.delete(object), identity: shown.json.bytes())
    }

    func revert(_ reversal: Reversal, at base: Int64) async throws(APIError) {
        let (current, name) = (reversal.current, ObjectName(reversal.current))
        var target: Object = reversal.target
        let isStorage: Bool = [.persistentVolumeClaim, .persistentVolume].contains(current.kind)
        if current.isBeingDeleted, !isStorage {
            return plan.leaveOut(name, "it is still being deleted; undo again once it is gone")
        }
        if current.kind == .persistentVolumeClaim {
            if target.spec["resources"] != current.spec["resources"] {
                plan.notes.append("\(name) keeps its size: a volume cannot shrink")
            }
            target.spec = current.spec
        }
        let change = ObjectChange(subject: name, before: current, after: target)
        guard current.isBeingDeleted || !change.fields.isEmpty, !skips(name) else { return }
        for object in [current, target] { try plan.hold(object) }
        if current.isBeingDeleted { return try await rescue(target, over: current, at: base) }
        plan.add(.update(target, over: current), identity: change.json(showsSecrets: true).bytes())
        if target.kind == .customResourceDefinition, target.spec != current.spec {
            definitions[target.name] = ResourceKind.unregistered(target)
        }
    }

    /// For an object that was deleted and created again.
    func putBack(_ then: Object, over now: Object, at base: Int64) async throws(APIError) {
        let name = ObjectName(now)
        if now.kind == .persistentVolumeClaim {
            return try await replaceClaim(now, with: then, at: base)
        }
        guard try await wasAskedFor(now) || now.isBeingDeleted, now.kind != .persistentVolume else {
            return
        }
        let isToken: Bool = now.json["type"] == "kubernetes.io/service-account-token"
        guard now.kind != .pod, now.kind != .job, !isToken else {
            return plan.leaveOut(name, "it was created again, and cannot be edited")
        }
        var earlier: Object = then
        if now.kind == .service {
            for key in ["clusterIP", "clusterIPs"] { earlier.spec[key] = now.spec[key] }
        }
        var reversal = Reversal(try await now.presented(as: now.kind))
        try await reversal.takeBack(from: earlier, to: now)
        try await revert(reversal, at: base)
    }
}
