public import Basics
import Documents
import Host
public import Objects
import Views

/// What NetworkPolicies know a pod by.
public struct PodIdentity: Sendable, Hashable {
    public var uid: String
    public var namespace: String
    public var name: String
    /// Nil for a pod whose sandbox was found without its object.
    public var labels: [String: String]?
    /// Numbers of the named ports, by keys such as `web/TCP`.
    public var ports: [String: UInt16] = [:]

    public init(uid: String, namespace: String, name: String) {
        self.uid = uid
        self.namespace = namespace
        self.name = name
    }

    public init(_ pod: Object) {
        self.init(uid: pod.uid, namespace: pod.namespace, name: pod.name)
        labels = Self.labels(of: pod)
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        for port in (spec.containers + spec.initContainers).flatMap(\.ports).reversed()
        where !port.name.isEmpty && port.containerPort > 0 {
            let transport: String = port.protocol.isEmpty ? "TCP" : port.protocol
            ports["\(port.name)/\(transport)"] = UInt16(exactly: port.containerPort)
        }
    }

    /// The labels of an object of any kind.
    public static func labels(of object: Object) -> [String: String] {
        object.json.path("metadata", "labels")?.members(\.stringValue) ?? [:]
    }
}

/// A pod that holds an address on this host. The agent keeps a node's records in a file for the
/// network process. See docs/internals/formats/pod-state.md.
public struct PodRecord: Sendable, Hashable {
    public var pod: PodIdentity
    public var address: IPAddress
    /// Its second address in a dual-stack cluster.
    public var ipv6Address: IPAddress?
    /// New whenever the pod takes an address, and with each start of the agent.
    public var token: String
    public var usesHostNetwork: Bool = false
    public var isReady: Bool = false

    public init(_ pod: PodIdentity, address: IPAddress, token: String) {
        self.pod = pod
        self.address = address
        self.token = token
    }

    /// `address`, and then `ipv6Address` if there is one.
    public var addresses: [IPAddress] { [address, ipv6Address].compactMap { $0 } }

    /// The file in a node's `RunFolder`.
    public static func path(in directory: String) -> String { directory + "/addresses.json" }

    /// Nil if the node has no readable file.
    public static func read(in directory: String) -> [PodRecord]? {
        (try? Files.read(path(in: directory))).flatMap(decode)
    }

    /// Nil for bytes of another format.
    public static func decode(_ bytes: Bytes) -> [PodRecord]? {
        guard let json = try? JSON.parse(bytes), json["format"]?.intValue == 1 else { return nil }
        return json["pods"]?.elements.compactMap { (entry: JSON) -> PodRecord? in
            func text(_ key: String) -> String { entry[key]?.stringValue ?? "" }
            guard let address = IPAddress(text("address")) else { return nil }
            var pod = PodIdentity(
                uid: text("uid"), namespace: text("namespace"), name: text("name"))
            pod.labels = entry["labels"]?.members(\.stringValue)
            pod.ports =
                entry["ports"]?.members { $0.intValue.flatMap(UInt16.init(exactly:)) } ?? [:]
            var record = PodRecord(pod, address: address, token: text("token"))
            record.ipv6Address = IPAddress(text("ipv6"))
            record.usesHostNetwork = entry["hostNetwork"]?.boolValue ?? false
            record.isReady = entry["ready"]?.boolValue ?? false
            return record
        }
    }

    /// Replaces the node's file as a whole.
    public static func write(_ records: [PodRecord], in directory: String) throws {
        let json: JSON = ["format": 1, "pods": .array(records.map(\.json))]
        try Files.makeDirectories(directory)
        try Files.replace(path(in: directory), with: json.bytes())
    }

    private var json: JSON {
        var json: JSON = [
            "uid": .string(pod.uid), "namespace": .string(pod.namespace), "name": .string(pod.name),
            "address": .string(address.description), "token": .string(token),
            "hostNetwork": .bool(usesHostNetwork), "ready": .bool(isReady),
        ]
        json["ipv6"] = ipv6Address.map { .string($0.description) }
        json["labels"] = pod.labels.map { JSON(members: $0.mapValues(JSON.string)) }
        json["ports"] = JSON(members: pod.ports.mapValues { .integer(Int64($0)) })
        return json
    }
}

extension JSON {
    init(members: [String: JSON]) {
        self = [:]
        for (key, value) in members.sorted(by: { $0.key < $1.key }) { self[key] = value }
    }

    func members<Value>(_ convert: (JSON) -> Value?) -> [String: Value] {
        var result: [String: Value] = [:]
        for member in objectValue ?? JSONObject() { result[member.key] = convert(member.value) }
        return result
    }
}
