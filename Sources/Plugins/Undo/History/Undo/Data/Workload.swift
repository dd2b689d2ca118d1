import Basics
import Diagnosis
import Documents
import Kinds
import Objects
import PodRules
import Rewinding
import Views

/// What the pods of an object run, read and store. All is empty for an object without pods.
struct Workload {
    /// Storage that outlasts the pod, and that a container may write.
    struct Mount: Hashable {
        enum Source: Hashable {
            case claim(String)
            /// What the names of a StatefulSet's claims start with.
            case members(prefix: String)
            case folder(String)
        }

        let source: Source
        let subPath: String
        let path: String

        var shown: String {
            let whole: String =
                switch source {
                case .claim(let name): "persistentvolumeclaim/\(name)"
                case .members(let prefix): "persistentvolumeclaim/\(prefix)*"
                case .folder(let text): text
                }
            return subPath.isEmpty ? whole : "\(subPath) of \(whole)"
        }
    }

    /// What a pod mounts from these folders of its host is no application's data.
    private static let systemFolders: [String] = [
        "/dev/", "/etc/", "/lib/", "/proc/", "/run/", "/sys/", "/usr/", "/var/log/", "/var/run/",
        "/var/lib/kubelet/",
    ]

    let object: Object
    let spec: CoreV1.PodSpec

    init(_ object: Object) { (self.object, spec) = (object, object.podTemplate.spec) }

    var mounts: [Mount] { spec.allContainers.flatMap(mounts(of:)) }

    func mounts(of container: CoreV1.Container) -> [Mount] {
        container.volumeMounts.filter { !$0.readOnly }.compactMap { mount in
            source(of: mount.name).map {
                Mount(source: $0, subPath: mount.subPath + mount.subPathExpr, path: mount.mountPath)
            }
        }
    }

    private func source(of name: String) -> Mount.Source? {
        if AppsV1.StatefulSet(object).spec.volumeClaimTemplates.contains(where: {
            $0.metadata.name == name
        }) {
            return .members(prefix: "\(name)-\(object.name)-")
        }
        guard let volume = spec.volumes.first(where: { $0.name == name }) else { return nil }
        if let claim = volume.persistentVolumeClaim.ifPresent {
            return claim.readOnly ? nil : .claim(claim.claimName)
        }
        if let share = volume.nfs.ifPresent { return .folder("\(share.server):\(share.path)") }
        guard let path = volume.hostPath.path.ifPresent,
            !Self.systemFolders.contains(where: (path + "/").hasPrefix)
        else { return nil }
        return .folder("the host's \(path)")
    }

    /// By container.
    var images: [String: String] {
        Dictionary(spec.allContainers.map { ($0.name, $0.image) }) { $1 }
    }

    /// By name, the value of each or the place that it comes from.
    var variables: [String: String] {
        let given = spec.allContainers.flatMap(\.env).filter { !$0.valueFrom.exists }
        let taken = references.map { ($0.variable, "\($0.source) \($0.key)") }
        return Dictionary(given.map { ($0.name, $0.value) } + taken) { $1 }
    }

    /// By variable, the key of a Secret or ConfigMap that it takes.
    var references: [(variable: String, source: ObjectName, key: String)] {
        spec.allContainers.flatMap(\.env).compactMap { variable in
            let (secret, map) = (
                variable.valueFrom.secretKeyRef, variable.valueFrom.configMapKeyRef
            )
            guard secret.exists || map.exists else { return nil }
            let source = ObjectName(
                secret.exists ? .secret : .configMap, namespace: object.namespace,
                name: secret.exists ? secret.name : map.name)
            return (variable.name, source, secret.exists ? secret.key : map.key)
        }
    }

    /// The Secrets and ConfigMaps that it reads.
    var inputs: Set<ObjectName> {
        Set(PodInput.all(of: spec, in: object.namespace).map { ObjectName($0.source) })
    }

    func reads(_ key: String, of source: ObjectName) -> Bool {
        PodInput.all(of: spec, in: object.namespace).contains {
            ObjectName($0.source) == source && ($0.keys.isEmpty || $0.keys.contains(key))
        }
    }
}

extension Object {
    /// The decoded values of a Secret or a ConfigMap.
    var texts: [String: String] {
        guard kind == .secret else { return kind == .configMap ? CoreV1.ConfigMap(self).data : [:] }
        return CoreV1.Secret(self).data.mapValues { text in
            (try? Base64.decode(text).get()).map { String(decoding: $0, as: UTF8.self) } ?? text
        }
    }
}
