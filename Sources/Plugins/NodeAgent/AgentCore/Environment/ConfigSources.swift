public import Basics
public import Documents
import Kinds
public import Objects

/// The ConfigMaps and Secrets that a pod names, as they were fetched.
public struct ConfigSources: Sendable {
    public enum Kind: Sendable, Hashable {
        case configMap
        case secret

        var word: String { self == .configMap ? "configmap" : "secret" }
    }

    public struct Reference: Sendable, Hashable {
        public var kind: Kind
        public var name: String

        public init(_ kind: Kind, _ name: String) {
            self.kind = kind
            self.name = name
        }
    }

    public var objects: [Reference: Object]
    /// By the `serviceAccountToken` source of a projected volume.
    public var tokens: [JSON: String] = [:]
    /// By the `fileKeyRef` of a variable.
    public var fileValues: [JSON: String] = [:]
    /// The Services that the pod's containers get variables for.
    public var services: [Object] = []

    public init(_ objects: [Reference: Object] = [:]) {
        self.objects = objects
    }

    /// Every key of the object with its bytes; nil if there is no such object.
    public func data(_ reference: Reference) -> [(key: String, value: Bytes)]? {
        guard let json = objects[reference]?.json else { return nil }
        var data: [(key: String, value: Bytes)] = []
        let texts = reference.kind == .configMap ? "data" : "stringData"
        for member in json[texts]?.objectValue ?? JSONObject() {
            data.append((member.key, Bytes((member.value.stringValue ?? "").utf8)))
        }
        let encoded = reference.kind == .configMap ? "binaryData" : "data"
        for member in json[encoded]?.objectValue ?? JSONObject() {
            let decoded = try? Base64.decode(member.value.stringValue ?? "").get()
            data.append((member.key, decoded ?? []))
        }
        return data
    }

    /// The keys that can become variables. A ConfigMap's `binaryData` is only for volumes.
    func variables(_ reference: Reference) -> [(key: String, value: Bytes)]? {
        let binary: JSON? =
            reference.kind == .configMap ? objects[reference]?.json["binaryData"] : nil
        return data(reference)?.filter { binary?[$0.key] == nil }
    }

    /// Everything the pod's containers and volumes name.
    public static func references(of pod: Object) -> [Reference] {
        var found: [Reference] = []
        func add(_ kind: Kind, _ name: String?) {
            guard let name, !name.isEmpty else { return }
            let reference = Reference(kind, name)
            if !found.contains(reference) { found.append(reference) }
        }
        let containers =
            (pod.spec["initContainers"]?.elements ?? []) + (pod.spec["containers"]?.elements ?? [])
        for container in containers {
            for source in container["envFrom"]?.elements ?? [] {
                add(.configMap, source.path("configMapRef", "name")?.stringValue)
                add(.secret, source.path("secretRef", "name")?.stringValue)
            }
            for variable in container["env"]?.elements ?? [] {
                let from = variable["valueFrom"]
                add(.configMap, from?.path("configMapKeyRef", "name")?.stringValue)
                add(.secret, from?.path("secretKeyRef", "name")?.stringValue)
            }
        }
        for volume in pod.spec["volumes"]?.elements ?? [] {
            add(.configMap, volume.path("configMap", "name")?.stringValue)
            add(.secret, volume.path("secret", "secretName")?.stringValue)
            for source in volume.path("projected", "sources")?.elements ?? [] {
                add(.configMap, source.path("configMap", "name")?.stringValue)
                add(.secret, source.path("secret", "name")?.stringValue)
            }
        }
        return found
    }
}
