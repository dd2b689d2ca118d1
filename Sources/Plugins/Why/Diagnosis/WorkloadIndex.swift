import Documents
import Kinds
import Objects
import Views

/// The workloads of a view, and the ways from a selector to their pods and templates.
struct WorkloadIndex {
    private(set) var all: [Workload] = []
    private(set) var byID: [ObjectID: Workload] = [:]
    /// Only the active pods.
    private(set) var pods: LabelIndex<Pod> = LabelIndex()
    private(set) var templates: LabelIndex<Workload> = LabelIndex()

    init(_ view: DiagnosisView) {
        var owners: [String: (object: Object, workload: Workload)] = [:]
        for kind in Workload.kinds + [.pod] {
            for object in view.all(kind) {
                var owner: (object: Object, workload: Workload)?
                if kind == .pod || kind == .replicaSet || kind == .job,
                    let reference = object.controllerOwner
                {
                    owner = owners[reference.uid]
                    if owner?.workload.id.namespace != object.namespace { owner = nil }
                }
                let workload = owner?.workload ?? add(object)
                if kind == .pod {
                    let pod = Pod(object, of: workload, owner: owner?.object)
                    workload.pods.append(pod)
                    if pod.isActive { pods.add(pod, object.json, in: workload.id.namespace) }
                } else {
                    workload.controllers.append(object)
                    owners[object.uid] = (object, workload)
                }
            }
        }
    }

    private mutating func add(_ object: Object) -> Workload {
        let workload = Workload(object)
        all.append(workload)
        byID[workload.id] = workload
        if object.kind != .pod {
            templates.add(workload, workload.template.json, in: object.namespace)
        }
        return workload
    }
}

/// Answers a selector by trying only the members that have its rarest label.
struct LabelIndex<Member> {
    /// Without a key it stands for the whole namespace.
    private struct Label: Hashable {
        let namespace: String
        var key: String?
        var value: String?
    }

    private var members: [(member: Member, labels: JSON?)] = []
    private var positions: [Label: [Int]] = [:]

    /// - Parameter document: an object or a template, whose labels count.
    mutating func add(_ member: Member, _ document: JSON, in namespace: String) {
        let labels = document.path("metadata", "labels")
        positions[Label(namespace: namespace), default: []].append(members.count)
        for entry in labels?.objectValue ?? JSONObject() {
            let label = Label(namespace: namespace, key: entry.key, value: entry.value.stringValue)
            positions[label, default: []].append(members.count)
        }
        members.append((member, labels))
    }

    /// The matches in the order of their addition. Each is found only when it is asked for.
    func select(_ selector: LabelSelector, in namespace: String) -> some Collection<Member> {
        let labels = selector.requirements.filter { $0.operator == .equals }.map {
            Label(namespace: namespace, key: $0.key, value: $0.values.first)
        }
        let lists = (labels + [Label(namespace: namespace)]).map { positions[$0] ?? [] }
        let shortest = lists.min { $0.count < $1.count } ?? []
        return shortest.lazy.filter { selector.matches(labels: members[$0].labels) }
            .map { members[$0].member }
    }
}
