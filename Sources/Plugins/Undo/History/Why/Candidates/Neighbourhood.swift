package import Diagnosis
import Documents
import Kinds
import Objects
import Rewinding
import Views

/// How an object stands to a broken one. The nearest comes first.
package enum Relation: Sendable, Comparable {
    case itself
    /// The broken object refers to it, or its pods start with it.
    case input
    /// A Service that its settings name, or something behind that Service.
    case backend
    case policy
    case neighbour
    case cluster
    /// It is in the same namespace, but nothing is known to depend on what changed.
    case unused
    case elsewhere
}

/// The objects around a finding, as far as the caller may read them.
package struct Neighbourhood {
    private static let workloadsMax: Int = 12
    private static let missingMax: Int = 4
    /// How many ConfigMaps are searched for the names of Services.
    private static let settingsMax: Int = 32
    private static let policyKinds: [ResourceKind] = [
        .networkPolicy, .role, .roleBinding, .resourceQuota, .limitRange, .namespace,
    ]
    /// These matter only to those who refer to them.
    private static let passiveKinds: [ResourceKind] = [
        .configMap, .secret, .serviceAccount, .persistentVolume, .certificateSigningRequest,
    ]

    let view: DiagnosisView
    private var relations: [ObjectID: Relation] = [:]
    private(set) var namespaces: Set<String> = []
    /// The lists on which the finding depends as a whole, such as the nodes for a pending pod.
    let lists: Set<ObjectID>
    /// What the finding names, and does not exist.
    let missing: [ObjectID]
    private var queue: ArraySlice<(object: Object, relation: Relation)> = []
    private var settingsLeft: Int = settingsMax
    /// The finding's own workloads and those that they call, nearest first.
    private(set) var workloads: [ObjectID] = []

    /// Follows references from the finding. `revision` is that of the view.
    init(of finding: Finding, _ view: DiagnosisView, _ past: any RecordedPast, at revision: Int64)
        async throws(APIError)
    {
        self.view = view
        lists = Set((finding.sources + finding.related).filter(\.name.isEmpty))
        missing = Array(finding.sources.filter(view.lacks).prefix(Self.missingMax))
        add(finding.object, .itself)
        for id in finding.sources + finding.related {
            if !id.namespace.isEmpty { namespaces.insert(id.namespace) }
            if !id.name.isEmpty { add(id, .input) }
        }
        while let (object, relation) = queue.popFirst() {
            follow(object, as: max(relation, .input))
            guard object.kind == .configMap, settingsLeft > 0 else { continue }
            settingsLeft -= 1
            // The view has only the short values.
            for whole in try await past.objects(ObjectID(object), at: revision) {
                let texts = CoreV1.ConfigMap(whole).data.values.sorted()
                for id in ObjectID.services(namedIn: texts, from: whole.namespace) {
                    add(id, .backend)
                }
            }
        }
    }

    /// The objects that have a relation of their own, whatever their namespace.
    var members: [ObjectID] {
        relations.keys
            + relations.keys.filter { $0.kind == .service }.map {
                ObjectID(.endpoints, $0.namespace, $0.name)
            }
    }

    /// The object need not exist any more.
    package func relation(of id: ObjectID) -> Relation {
        let named = id.kind == .endpoints ? ObjectID(.service, id.namespace, id.name) : id
        if let known = relations[id] ?? relations[named] { return known }
        let (home, isPassive) = (ObjectName(id).home, Self.passiveKinds.contains(id.kind))
        if namespaces.contains(home) {
            return Self.policyKinds.contains(id.kind) ? .policy : isPassive ? .unused : .neighbour
        }
        return home == "kube-system" || home.isEmpty && !isPassive ? .cluster : .elsewhere
    }

    private mutating func add(_ id: ObjectID, _ relation: Relation) {
        guard relation < relations[id] ?? .elsewhere else { return }
        relations[id] = relation
        if let object = view[id] { queue.append((object, relation)) }
    }

    private mutating func follow(_ object: Object, as relation: Relation) {
        let (id, home) = (ObjectID(object), object.namespace)
        if !home.isEmpty { namespaces.insert(home) }
        let owner = object.controllerOwner.flatMap { ObjectName($0, of: object) }
        if let owner { add(ObjectID(owner), relation) }
        if id.kind == .service { addWorkloads(behind: object, as: relation) }
        guard CauseSearch.workloadKinds.contains(id.kind), workloads.count < Self.workloadsMax,
            !workloads.contains(id)
        else { return }
        if owner.flatMap({ view[ObjectID($0)] }) == nil || owner?.kind.custom != nil {
            workloads.append(id)
        }
        let spec = object.podTemplate.spec
        for input in PodInput.all(of: spec, in: home) { add(input.source, relation) }
        let account = spec.serviceAccountName.isEmpty ? "default" : spec.serviceAccountName
        add(ObjectID(.serviceAccount, home, account), relation)
        for claim in spec.volumes.map(\.persistentVolumeClaim.claimName) where !claim.isEmpty {
            add(ObjectID(.persistentVolumeClaim, home, claim), relation)
        }
        for service in ObjectID.services(namedBy: spec, from: home) { add(service, .backend) }
    }

    /// Without a selector, a workload of the same name most likely writes the endpoints.
    private mutating func addWorkloads(behind service: Object, as relation: Relation) {
        guard workloads.count < Self.workloadsMax else { return }
        let selector = CoreV1.Service(service).spec.selector
        for kind in [ResourceKind.deployment, .statefulSet, .daemonSet] {
            for object in view.all(kind, in: service.namespace) {
                let labels = object.podTemplate.metadata.labels
                let isBehind =
                    selector.isEmpty
                    ? object.name == service.name : selector.allSatisfy { labels[$0] == $1 }
                if isBehind { add(ObjectID(object), relation) }
            }
        }
    }
}

extension Object {
    /// Only for a workload or a pod.
    var podTemplate: CoreV1.PodTemplateSpec {
        switch kind {
        case .pod: CoreV1.PodTemplateSpec(self)
        case .cronJob: BatchV1.CronJob(self).spec.jobTemplate.spec.template
        default: AppsV1.Deployment(self).spec.template
        }
    }
}
