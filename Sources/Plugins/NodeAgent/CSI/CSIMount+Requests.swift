import AgentCore
import Documents
import DriverClient
import Kinds
import Objects
import Views

/// What a volume's driver is told. Pure.
extension CSIMount {
    /// The file `vol_data.json` beside the mount, which some drivers read.
    func description(node: String) -> JSON {
        var json: JSON = ["specVolID": .string(use.sourceName), "nodeName": .string(node)]
        json["driverName"] = .string(identity.driver)
        json["volumeHandle"] = .string(identity.handle)
        json["attachmentID"] = .string(identity.attachmentName(node: node))
        json["volumeLifecycleMode"] = .string(mode)
        return json
    }

    private var fsGroup: Int64? { CoreV1.Pod(pod).spec.securityContext.fsGroup }

    func capability(for driver: CSIDrivers.Details) -> DriverVolumeCapability {
        var capability = DriverVolumeCapability()
        let isPrecise: Bool = driver.capabilities.contains(.singleNodeModes)
        let modes: [String: Int64] = [
            "ReadWriteOnce": isPrecise ? 7 : 1, "ReadWriteOncePod": isPrecise ? 6 : 1,
            "ReadOnlyMany": 3, "ReadWriteMany": 5,
        ]
        capability.accessMode.value = modes[use.spec.accessModes.first ?? "ReadWriteOnce"] ?? 1
        guard !isBlock else {
            capability.block = DriverEmpty()
            return capability
        }
        capability.mount.fsType = source.fsType
        capability.mount.flags = use.spec.mountOptions
        if driver.capabilities.contains(.mountGroup), let fsGroup {
            capability.mount.group = String(fsGroup)
        }
        return capability
    }

    /// The group that the node must give the files. `settings` is the CSIDriver's spec.
    func group(for driver: CSIDrivers.Details, _ settings: JSON) -> UInt32? {
        guard !isBlock, !isReadOnly, !driver.capabilities.contains(.mountGroup),
            settings["fsGroupPolicy"] != "None"
        else { return nil }
        let isPrivate: Bool =
            isInline || use.spec.accessModes.contains { $0.hasPrefix("ReadWriteOnce") }
        guard settings["fsGroupPolicy"] == "File" || (isPrivate && !source.fsType.isEmpty) else {
            return nil
        }
        return fsGroup.flatMap { UInt32(exactly: $0) }
    }

    /// The volume's context for publishing. A pod cannot pass itself off as another.
    func context(_ settings: JSON) -> [String: String] {
        let prefix: String = "csi.storage.k8s.io/"
        guard settings["podInfoOnMount"] == true else { return source.volumeAttributes }
        let facts: [String: String] = [
            "pod.name": pod.name, "pod.namespace": pod.namespace, "pod.uid": pod.uid,
            "serviceAccount.name": CoreV1.Pod(pod).spec.serviceAccountName,
            "ephemeral": String(isInline),
        ]
        var context: [String: String] = source.volumeAttributes
        for (key, value) in facts { context[prefix + key] = value }
        return context
    }
}
