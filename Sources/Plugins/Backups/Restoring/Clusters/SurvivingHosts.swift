import Basics
package import Catalogue
import Documents
import Kinds
package import Objects
import PodRules
import Views
import VolumeCopies

/// Edits a restored store so that the other hosts, which may have kept their disks and their pods,
/// go back with it. Pure. See docs/internals/formats/staged-volumes.md.
///
/// A claim whose copy waits for such a host gets a volume of a new name, which the host lacks and
/// therefore fetches. The old volume is released, so the host moves its data to the trash. Its
/// pods get new UIDs, so it stops those that it runs. A claim of the same namespace that had no
/// data yet gets a volume of another name too, and so starts empty.
package struct SurvivingHosts {
    private static let holdKey: String = "martlet.io/swap-hold"
    private static let supersededKey: String = "martlet.io/superseded"

    /// The objects to store.
    package private(set) var writes: [Object] = []
    /// The new name of each waiting copy.
    package private(set) var names: [VolumePlace: String] = [:]
    /// By namespace: the hosts that its volumes are held for.
    private var awaited: [String: Set<String>] = [:]

    /// - Parameters:
    ///   - objects: the stored claims, volumes and pods.
    ///   - placed: the copies that the restore has put in place. No other volume is replaced.
    ///   - server: the node of the restored host.
    package init(
        _ objects: [Object], placed: Set<VolumePlace>, server: String,
        random: inout some RandomNumberGenerator
    ) {
        let volumes = Dictionary(
            objects.filter { $0.kind == .persistentVolume }.map { ($0.name, $0) }
        ) { $1 }
        var claims: [Bytes: Object] = [:]
        var own: [(namespace: String, volume: Object)] = []
        let allClaims: [Object] = objects.filter { $0.kind == .persistentVolumeClaim }
        let restored: [Object] = allClaims.filter { claim in
            let volume: Object? = volumes[CoreV1.PersistentVolumeClaim(claim).spec.volumeName]
            return volume.flatMap { LocalVolume($0.json) }?.places.contains(where: placed.contains)
                == true
        }
        let namespaces = Set(restored.map(\.namespace))
        let reserved = Set(volumes.values.map { CoreV1.PersistentVolume($0).spec.claimRef.uid })
        for var claim in allClaims where namespaces.contains(claim.namespace) {
            var typed = CoreV1.PersistentVolumeClaim(claim)
            if typed.spec.volumeName.isEmpty, !reserved.contains(claim.uid) {
                // The provisioner names a volume after this UID.
                typed.metadata.uid = Names.uid(using: &random)
                claims[claim.key] = Object(kind: claim.kind, json: typed.json)
            }
            guard let old: Object = volumes[typed.spec.volumeName],
                let local = LocalVolume(old.json)
            else { continue }
            let place: VolumePlace? = local.places.first(where: placed.contains)
            if local.node == server { own.append((claim.namespace, old)) }
            guard local.node != server, place.map({ names[$0] == nil }) ?? local.isUnused else {
                continue
            }
            let name: String = "pvc-" + Names.uid(using: &random)
            var new: Object = Self.successor(of: old, name: name, uid: Names.uid(using: &random))
            if let place {
                names[place] = name
                // Its node must wait for the copy, and never make an empty directory.
                new.setAnnotation("martlet.io/volume-use", "used")
            }
            awaited[claim.namespace, default: []].insert(local.node)
            writes += [Self.superseded(old), Self.held(new)]
            typed.spec.volumeName = name
            claim.json = typed.json
            claims[claim.key] = claim
        }
        writes += own.filter { awaited[$0.namespace] != nil }.map { Self.held($0.volume) }

        var uids: [String: String] = [:]
        for pod in objects where namespaces.contains(pod.namespace) && Self.mayRun(pod, server) {
            let uid: String = Names.uid(using: &random)
            uids[pod.uid] = uid
            writes.append(Self.restarted(pod, uid: uid))
        }
        // The claim of an ephemeral volume would be collected with the pod that owned it.
        for stored in allClaims {
            var claim: Object = claims[stored.key] ?? stored
            claim.metadata.updateEach("ownerReferences") { owner in
                if let uid = uids[owner["uid"]?.stringValue ?? ""] { owner["uid"] = .string(uid) }
            }
            if claim.json != stored.json { writes.append(claim) }
        }
    }

    /// One for each set of hosts that namespaces wait for.
    package var notes: [String] {
        Dictionary(grouping: awaited.keys) { awaited[$0]?.sorted() ?? [] }.map { hosts, names in
            let shown: String = names.sorted().prefix(10).joined(separator: ", ")
            return "the pods with local volumes in \(shown)\(names.count > 10 ? ", ..." : "") wait"
                + " for \(hosts.joined(separator: ", ")) to connect and move any newer data to the"
                + " trash; remove a host that is lost with `martlet node remove NAME`"
        }.sorted()
    }

    private static func successor(of old: Object, name: String, uid: String) -> Object {
        var volume = CoreV1.PersistentVolume(old)
        (volume.metadata.name, volume.metadata.uid) = (name, uid)
        let path: String = volume.spec.local.path
        volume.spec.local.path = path[..<(path.lastIndex(of: "/") ?? path.startIndex)] + "/" + name
        return Object(kind: .persistentVolume, json: volume.json)
    }

    private static func superseded(_ old: Object) -> Object {
        var volume = CoreV1.PersistentVolume(old)
        volume.metadata.annotations[supersededKey] = "true"
        volume.metadata.annotations[holdKey] = nil
        volume.spec.persistentVolumeReclaimPolicy = "Delete"
        (volume.status.phase, volume.status.message) = ("Released", "")
        return Object(kind: .persistentVolume, json: volume.json)
    }

    /// A hold that the backup has saved keeps its pods and locks.
    private static func held(_ object: Object) -> Object {
        var volume = CoreV1.PersistentVolume(object)
        volume.metadata.annotations[holdKey] = object.annotation(holdKey) ?? "{}"
        volume.status.message = VolumeHold.message(of: "to restored data")
        return Object(kind: .persistentVolume, json: volume.json)
    }

    /// Whether it is a pod that another host may still run. A host's manifests decide its mirrors.
    private static func mayRun(_ object: Object, _ server: String) -> Bool {
        guard object.kind == .pod else { return false }
        let pod = CoreV1.Pod(object)
        return !["", server].contains(pod.spec.nodeName) && !object.isBeingDeleted
            && !["Succeeded", "Failed"].contains(pod.status.phase)
            && object.annotation("kubernetes.io/config.mirror") == nil
    }

    private static func restarted(_ object: Object, uid: String) -> Object {
        var pod = CoreV1.Pod(object)
        pod.metadata.uid = uid
        pod.spec.ephemeralContainers = []
        // Only the scheduler gives a pod its devices.
        if !pod.spec.resourceClaims.isEmpty { pod.spec.nodeName = "" }
        var new = Object(kind: .pod, json: pod.json)
        new.status = ["phase": "Pending"]
        new.status["qosClass"] = object.status["qosClass"]
        return new
    }
}
