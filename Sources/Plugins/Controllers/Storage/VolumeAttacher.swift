import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Keeps a VolumeAttachment for each CSI volume on each node whose pods need it. A driver's
/// external attacher does the attaching.
///
/// The key is the volume's unique name, so that one plan sees all its attachments. An attachment
/// whose PersistentVolume is gone is a key of its own.
struct VolumeAttacher: Reconciler {
    /// How long a node that is not ready can keep a volume that no pod needs there.
    private static let unmountMilliseconds: UInt64 = 360_000
    /// Of the attachments that this controller makes: `csi-` and a digest.
    private static let nameLength: Int = 68
    private static let byUniqueName: ObjectIndex = ObjectIndex { cached in
        cached.object.flatMap(CSIVolume.init).map { [$0.uniqueName] } ?? []
    }
    static let byVolume: ObjectIndex = ObjectIndex { cached in
        cached.object.flatMap(volumeName).map { [$0] } ?? []
    }

    let component: String = "attachdetach-controller"
    /// Since when attachments have waited for an unmount, by volume and node.
    private var unwantedSince: [String: [String: MonotonicTime]] = [:]

    var indexes: [ResourceKind: [ObjectIndex]] {
        [
            .persistentVolume: [Self.byUniqueName, VolumeRules.volumeIndex],
            .volumeAttachment: [Self.byVolume, VolumeRules.attachmentsByNode],
        ]
    }

    var observedKinds: [ResourceKind]? {
        [.pod, .node, .persistentVolume, .persistentVolumeClaim, .volumeAttachment, .csiDriver]
    }

    static func volumeName(of attachment: Object) -> String? {
        StorageV1.VolumeAttachment(attachment).spec.source.persistentVolumeName
    }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard view.count(.persistentVolume) + view.count(.volumeAttachment) > 0 else { return }
        let object: Object = change.latest
        var (claims, attachments, volumes): ([String], [Object], [Object]) = ([], [], [])
        switch change.kind {
        case .pod:
            claims = [change.old, change.new].compactMap { $0 }.flatMap(VolumeRules.claims).map(
                \.name)
        case .persistentVolumeClaim: claims = [object.name]
        case .persistentVolume:
            volumes = [object]
            attachments = view.all(.volumeAttachment, index: Self.byVolume, key: object.name)
        case .volumeAttachment: attachments = [object]
        case .csiDriver:
            volumes = view.all(.persistentVolume).filter { CSIVolume($0)?.driver == object.name }
        default:
            attachments = view.all(
                .volumeAttachment, index: VolumeRules.attachmentsByNode, key: object.name)
        }
        for name in claims {
            volumes += view.all(
                .persistentVolume, index: VolumeRules.volumeIndex,
                key: "\(object.namespace)/\(name)")
        }
        for attachment in attachments {
            guard let name: String = Self.volumeName(of: attachment) else { continue }
            if let volume: Object = view.object(.persistentVolume, "", name) {
                volumes.append(volume)
            } else if change.kind == .volumeAttachment && change.new == nil {
                // Another PersistentVolume with the same handle may be waiting for the name.
                volumes += view.all(.persistentVolume).filter {
                    CSIVolume($0)?.attachmentName(node: attachment.podNode) == attachment.name
                }
            } else {
                dirty.mark(attachment)
            }
        }
        for volume in volumes.compactMap(CSIVolume.init) {
            dirty.mark(ObjectReference(.persistentVolume, namespace: "", name: volume.uniqueName))
        }
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        if key.kind == .volumeAttachment {
            return removeOrphan(key, context.view, now: context.now)
        }
        var plan = Plan()
        let view: ClusterView = context.view
        let waiting: [String: MonotonicTime] = unwantedSince.removeValue(forKey: key.name) ?? [:]
        let volumes: [Object] = view.all(.persistentVolume, index: Self.byUniqueName, key: key.name)
        guard let identity: CSIVolume = volumes.first.flatMap(CSIVolume.init) else { return plan }
        let users: [(pod: Object, volume: Object)] = users(of: volumes, identity, view)
        let present: [Object] = volumes.flatMap {
            view.all(.volumeAttachment, index: Self.byVolume, key: $0.name)
        }.filter { $0.name == identity.attachmentName(node: $0.podNode) }
        let wanted: Set<String> = Set(users.map(\.pod.podNode))
        for attachment in present
        where !wanted.contains(attachment.podNode) && !attachment.isBeingDeleted {
            let since: MonotonicTime = waiting[attachment.podNode] ?? view.uptime
            if mayDetach(identity, from: attachment.podNode, since: since, view, &plan) {
                plan.delete(attachment, now: context.now)
            } else {
                unwantedSince[key.name, default: [:]][attachment.podNode] = since
            }
        }
        var attached: [String] = present.map(\.podNode)
        for (pod, volume) in users where !attached.contains(pod.podNode) {
            let modes: [String] = CoreV1.PersistentVolume(volume).spec.accessModes
            if let other: String = attached.first, !modes.contains(where: { $0.hasSuffix("Many") })
            {
                let message: String =
                    "Multi-Attach error for volume \"\(volume.name)\": it is attached to the node "
                    + "\(other) and cannot be attached to another"
                plan.record(EventRecord(.warning, "FailedAttachVolume", message, about: pod))
                continue
            }
            attached.append(pod.podNode)
            attach(volume, identity, to: pod.podNode, &plan, &context)
        }
        return plan
    }

    /// If a driver has nothing to attach, its attacher sets no finalizers, so a PersistentVolume
    /// can go before the node reports the unmount. An attachment with a finalizer stays, because
    /// its attacher cannot detach without the PersistentVolume.
    private func removeOrphan(_ key: ObjectReference, _ view: ClusterView, now: WallTime) -> Plan {
        var plan = Plan()
        guard let attachment: Object = view[key], attachment.finalizers.isEmpty,
            attachment.name.hasPrefix("csi-"), attachment.name.utf8.count == Self.nameLength,
            let name: String = Self.volumeName(of: attachment),
            view.object(.persistentVolume, "", name) == nil
        else { return plan }
        if let node: Object = view.object(.node, "", attachment.podNode) {
            plan.require(node)
            let driver: String = StorageV1.VolumeAttachment(attachment).spec.attacher
            let prefix: String = CSIVolume(driver: driver, handle: "").uniqueName
            for used: String in CoreV1.Node(node).status.volumesInUse where used.hasPrefix(prefix) {
                let volume = CSIVolume(driver: driver, handle: String(used.dropFirst(prefix.count)))
                if volume.attachmentName(node: node.name) == attachment.name { return plan }
            }
        }
        plan.delete(attachment, now: now)
        return plan
    }

    /// The placed pods that have not ended; none if the driver does not attach.
    private func users(of volumes: [Object], _ identity: CSIVolume, _ view: ClusterView)
        -> [(pod: Object, volume: Object)]
    {
        let driver = view.object(.csiDriver, "", identity.driver).map { StorageV1.CSIDriver($0) }
        guard driver?.spec.attachRequired != false else { return [] }
        var result: [(pod: Object, volume: Object)] = []
        for volume in volumes {
            let holder: CoreV1.ObjectReference = CoreV1.PersistentVolume(volume).spec.claimRef
            guard let claim = view.object(.persistentVolumeClaim, holder.namespace, holder.name),
                claim.hasUID(holder.uid),
                CoreV1.PersistentVolumeClaim(claim).spec.volumeName == volume.name
            else { continue }
            for pod in ClaimProtection.users(of: claim, in: view)
            where !pod.podNode.isEmpty && !pod.podHasEnded {
                result.append((pod, volume))
            }
        }
        return result
    }

    private func mayDetach(
        _ volume: CSIVolume, from name: String, since: MonotonicTime, _ view: ClusterView,
        _ plan: inout Plan
    ) -> Bool {
        guard let object: Object = view.object(.node, "", name) else { return true }
        // A node reports a volume as in use before it mounts it.
        plan.require(object)
        let node = CoreV1.Node(object)
        guard node.status.volumesInUse.contains(volume.uniqueName),
            !node.spec.taints.contains(where: { $0.key == "node.kubernetes.io/out-of-service" })
        else { return true }
        if node.status.conditions.contains(where: { $0.type == "Ready" && $0.status == "True" }) {
            return false
        }
        return plan.isDue(
            since.advanced(milliseconds: Self.unmountMilliseconds), uptime: view.uptime)
    }

    private func attach(
        _ volume: Object, _ identity: CSIVolume, to node: String, _ plan: inout Plan,
        _ context: inout ReconcileContext
    ) {
        let name: String = identity.attachmentName(node: node)
        // It can remain from a PersistentVolume that was removed by force.
        guard context.view.object(.volumeAttachment, "", name) == nil else { return }
        var json: JSON = ["apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttachment"]
        json["metadata"] = ["name": .string(name)]
        json["spec"] = ["attacher": .string(identity.driver), "nodeName": .string(node)]
        json.set(.string(volume.name), at: "spec", "source", "persistentVolumeName")
        do throws(APIError) {
            plan.create(try context.make(.volumeAttachment, json, namespace: ""))
        } catch {
            plan.fail(error.message)
        }
    }
}
