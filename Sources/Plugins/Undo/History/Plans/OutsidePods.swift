import Basics
import ClusterView
import Documents
import Kinds
import ObjectCache
import Objects
import PodRules
import Views

/// Sorts out the pods that only take room on their nodes during a trial.
///
/// It reads an excerpt of each pod, and parses equal excerpts once.
struct OutsidePods {
    /// All that the scheduler's `Footprint` reads, and what tells whether a pod is at rest.
    private static let excerpt: Excerpt = {
        func paths(_ starts: [String], _ ends: String...) -> [[String]] {
            starts.flatMap { start in
                ends.map { "\(start).\($0)".split(separator: ".").map(String.init) }
            }
        }
        let parts: [[[String]]] = [
            paths(["metadata"], "namespace", "labels", "ownerReferences", "deletionTimestamp"),
            paths(["spec"], "nodeName", "priority", "resources", "overhead", "resourceClaims"),
            paths(["spec.affinity"], "podAffinity", "podAntiAffinity"),
            paths(["spec.volumes"], "persistentVolumeClaim", "ephemeral"),
            paths(
                ["spec.containers", "spec.initContainers"], "name", "resources", "ports",
                "restartPolicy"),
            paths(
                ["status"], "phase", "resources", "allocatedResources",
                "extendedResourceClaimStatus", "conditions.type", "conditions.reason"),
            paths(
                ["status.containerStatuses", "status.initContainerStatuses"], "name", "resources",
                "allocatedResources"),
        ]
        return Excerpt(parts.flatMap(\.self))
    }()

    /// What follows from an excerpt without its node.
    private enum Role {
        /// A trial needs the pod itself.
        case active
        case ended
        /// With its position in `groups`.
        case resting(Int)
    }

    private let namespaceLabels: [String: JSON]
    private let calmNodes: Set<String>
    private let restingClaims: Set<Bytes>
    private var roles: [String: Role] = [:]
    private var groups: [PlanQuestion.RestingPods] = []

    /// - Parameters:
    ///   - namespaceLabels: of the namespaces outside the reach that are not being deleted.
    ///   - restingClaims: the keys of the claims whose volumes concern no other pod.
    init(namespaceLabels: [String: JSON], nodes: [Object], restingClaims: Set<Bytes>) {
        self.namespaceLabels = namespaceLabels
        calmNodes = Set(nodes.filter(Self.isCalm).map(\.name))
        self.restingClaims = restingClaims
    }

    var resting: [PlanQuestion.RestingPods] { groups.filter { !$0.nodes.isEmpty } }

    /// Returns false if a trial needs the pod itself.
    mutating func absorb(_ value: Bytes) -> Bool {
        guard let stored = try? StoredValue(value) else { return false }
        var text: Bytes = Self.excerpt.text(of: stored)
        let scanner = JSONScanner(bytes: text)
        guard let spec: Int = scanner.member("spec", at: 0),
            let start: Int = scanner.member("nodeName", at: spec),
            let node: String = scanner.value(at: start)?.stringValue
        else { return false }
        // Without the name, the replicas of a template have the same text.
        text.removeSubrange(start + 1..<start + 1 + node.utf8.count)
        let key = String(decoding: text, as: UTF8.self)
        let role: Role = roles[key] ?? learnRole(of: text)
        roles[key] = role
        switch role {
        case .active: return false
        case .ended: return true
        case .resting(let index):
            guard calmNodes.contains(node) else { return false }
            groups[index].nodes.append(node)
            return true
        }
    }

    private mutating func learnRole(of text: Bytes) -> Role {
        guard let json = try? JSON.parse(text) else { return .active }
        let (object, pod) = (Object(kind: .pod, json: json), CoreV1.Pod(json))
        let claimsRest: Bool = VolumeRules.claims(of: object).allSatisfy {
            !$0.isEphemeral
                && restingClaims.contains(
                    ResourceKind.persistentVolumeClaim.key(
                        namespace: object.namespace, name: $0.name))
        }
        guard let labels: JSON = namespaceLabels[object.namespace], !object.isBeingDeleted,
            claimsRest, pod.spec.resourceClaims.isEmpty,
            !pod.status.extendedResourceClaimStatus.exists
        else { return .active }
        switch pod.status.phase {
        case "Succeeded", "Failed": return .ended
        case "Running":
            groups.append(PlanQuestion.RestingPods(pod: json, namespaceLabels: labels, nodes: []))
            return .resting(groups.count - 1)
        default: return .active
        }
    }

    /// Whether no controller drives pods from the node, and they cannot use up its addresses.
    private static func isCalm(_ object: Object) -> Bool {
        let node = CoreV1.Node(object)
        let podsMax: Int64 = Quantity(node.status.allocatable["pods"])?.value ?? .max
        let addresses: UInt128 = IPNetwork(node.spec.podCIDR)?.hostMask ?? 255
        return node.status.conditions.contains { $0.type == "Ready" && $0.status == "True" }
            && !node.spec.taints.contains { $0.effect == "NoExecute" }
            && Int64(clamping: addresses) - 2 >= podsMax
    }
}
