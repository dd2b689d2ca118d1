import Basics
public import Documents
public import Objects
import PodRules
import Views

/// What the downward API can be asked about a pod that runs here.
public struct PodFacts: Sendable {
    public var pod: Object
    public var podIP: String
    public var hostIP: String
    /// The second addresses in a dual-stack cluster, or empty.
    public var podIPv6: String = ""
    public var hostIPv6: String = ""
    public var nodeName: String
    /// `cpu` in millicores and `memory`, `ephemeral-storage` in bytes, for limits not set.
    public var allocatable: [String: Int64]

    public init(
        pod: Object, podIP: String, hostIP: String, nodeName: String,
        allocatable: [String: Int64]
    ) {
        self.pod = pod
        self.podIP = podIP
        self.hostIP = hostIP
        self.nodeName = nodeName
        self.allocatable = allocatable
    }

    /// The value of a `fieldRef`; nil for a path that the downward API does not have.
    public func field(_ path: String) -> String? {
        switch path {
        case "metadata.name": return pod.name
        case "metadata.namespace": return pod.namespace
        case "metadata.uid": return pod.uid
        case "metadata.labels": return Self.lines(pod.metadata["labels"])
        case "metadata.annotations": return Self.lines(pod.metadata["annotations"])
        case "spec.nodeName": return nodeName
        case "spec.serviceAccountName":
            return pod.spec["serviceAccountName"]?.stringValue ?? ""
        case "status.hostIP": return hostIP
        case "status.hostIPs": return hostIPv6.isEmpty ? hostIP : "\(hostIP),\(hostIPv6)"
        case "status.podIP": return podIP
        case "status.podIPs": return podIPv6.isEmpty ? podIP : "\(podIP),\(podIPv6)"
        default: return subscripted(path)
        }
    }

    /// `metadata.labels['key']` and the same of annotations.
    private func subscripted(_ path: String) -> String? {
        for (prefix, member) in [
            ("metadata.labels['", "labels"), ("metadata.annotations['", "annotations"),
        ]
        where path.hasPrefix(prefix) && path.hasSuffix("']") {
            let key = String(path.dropFirst(prefix.count).dropLast(2))
            return pod.metadata[member]?[key]?.stringValue ?? ""
        }
        return nil
    }

    /// One `key="value"` a line, by key, quoted as Go does.
    static func lines(_ map: JSON?) -> String {
        let members = map?.objectValue?.keys.sorted() ?? []
        return members.map { key in
            let value = map?[key]?.stringValue ?? ""
            return "\(key)=\(JSON.string(value))"
        }.joined(separator: "\n")
    }

    /// The value of a `resourceFieldRef`.
    public func resource(_ reference: JSON, container: JSON) -> String? {
        var container = container
        if let name = reference["containerName"]?.stringValue,
            let other = CoreV1.Pod(pod).spec.allContainers.first(where: { $0.name == name })
        {
            container = other.json
        }
        let parts = (reference["resource"]?.stringValue ?? "")
            .split(separator: ".", maxSplits: 1).map(String.init)
        guard parts.count == 2, parts[0] == "limits" || parts[0] == "requests" else { return nil }
        let isCPU = parts[1] == "cpu"
        let amount: Int64
        let shared: JSON? =
            parts[0] == "limits" ? CoreV1.Pod(pod).spec.resources.limits[parts[1]] : nil
        if let text = (container.path("resources", parts[0], parts[1]) ?? shared).map(Self.text),
            let quantity = Quantity(text)
        {
            amount = max(0, isCPU ? quantity.milliValue : quantity.value)
        } else {
            amount = parts[0] == "limits" ? allocatable[parts[1]] ?? 0 : 0
        }
        let divisor = reference["divisor"].map(Self.text) ?? "0"
        guard let given = Quantity(divisor) else { return nil }
        // A divisor of 0 means 1: one core, one byte.
        let unit: Quantity = given.isZero ? Quantity(1) : given
        let step: Int64 = max(1, isCPU ? unit.milliValue : unit.value)
        return String(amount / step + (amount % step).signum())
    }

    private static func text(_ json: JSON) -> String { json.stringValue ?? json.description }
}
