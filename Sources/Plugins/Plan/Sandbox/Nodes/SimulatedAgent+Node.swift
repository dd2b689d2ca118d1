import AgentCore
import Basics
import ClusterView
import Documents
import Kinds
import Objects
import Resources
import Store
import Views

/// The Node, its Lease and its local volumes.
extension SimulatedAgent {
    func heartbeat(isFirst: Bool = false) async {
        let isReported: Bool = (try? await reportNode()) ?? false
        var period: UInt64 = node.profile.renewMilliseconds
        if isFirst, node.profile.spreadsRenewals { period = timeline.jitter(Int(period)) }
        later(isReported ? period : 1_000) { await self.heartbeat() }
    }

    /// Does not wait for the next heartbeat, which makes up for a failure.
    func reportAtOnce() {
        later(0) { _ = try? await self.reportNode() }
    }

    /// Takes the size and the pod range that others have given the Node.
    func see(node stored: Object) {
        var seen: NodeView = view
        let object: Object = completed(stored)
        let fields = CoreV1.Node(object)
        seen.object = object
        if object.status["allocatable"] != nil {
            seen.allocatable = amounts(fields.status.allocatable)
        }
        node.runtime.range = IPNetwork(fields.spec.podCIDR) ?? node.runtime.range
        view = seen
    }

    private func fresh(_ kind: ResourceKind, namespace: String, metadata: JSON) -> Object {
        var json: JSON = ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind)]
        json["metadata"] = metadata
        json.set(.string(node.profile.name), at: "metadata", "name")
        if !namespace.isEmpty { json.set(.string(namespace), at: "metadata", "namespace") }
        json.set(.string(Names.uid(using: &timeline.random)), at: "metadata", "uid")
        json.set(.string(node.clock.wall.rfc3339), at: "metadata", "creationTimestamp")
        return Object(kind: kind, json: json)
    }

    private func describe(_ object: inout Object) {
        let profile: NodeProfile = node.profile
        let usual: [String: String] = [
            "kubernetes.io/hostname": profile.name, "kubernetes.io/os": "linux",
            "kubernetes.io/arch": profile.architecture,
        ]
        for (key, value) in usual.merging(profile.labels, uniquingKeysWith: { $1 })
            .sorted(by: { $0.key < $1.key })
        { object.setLabel(key, value) }
        object.setAnnotation(VolumeRules.localPath, "/simulated/volumes")
        let range: JSON = .string(profile.podRange.description)
        if object.spec["podCIDR"] == nil {
            (object.spec["podCIDR"], object.spec["podCIDRs"]) = (range, [range])
        }
        object.status = [
            "addresses": [
                ["type": "InternalIP", "address": .string(profile.address.description)],
                ["type": "Hostname", "address": .string(profile.name)],
            ],
            "nodeInfo": [
                "containerRuntimeVersion": "simulated://1",
                "kubeletVersion": .string(MartletVersion.gitVersion),
                "operatingSystem": "linux", "architecture": .string(profile.architecture),
            ],
        ]
    }

    /// Adds what a Node that somebody wrote by hand lacks. Its pod range is left to the controller.
    private func completed(_ stored: Object) -> Object {
        let runtime: JSON? = stored.status.path("nodeInfo", "containerRuntimeVersion")
        guard node.profile.completesNode, runtime == nil || runtime == "" else { return stored }
        func filled(_ given: JSON?, from usual: JSON?) -> JSON {
            var all: JSON = given ?? [:]
            for member in usual?.objectValue ?? JSONObject()
            where all[member.key] == nil || all[member.key] == "" { all[member.key] = member.value }
            return all
        }
        var (object, usual) = (stored, stored)
        describe(&usual)
        for path in ["labels", "annotations"] {
            let given: JSON? = stored.json.path("metadata", path)
            object.json.set(
                filled(given, from: usual.json.path("metadata", path)), at: "metadata", path)
        }
        var status: JSON = stored.status.objectValue == nil ? [:] : stored.status
        status["nodeInfo"] = filled(status["nodeInfo"], from: usual.status["nodeInfo"])
        status["capacity"] = filled(status["capacity"], from: .object(NodeProfile.usualCapacity))
        status["allocatable"] = filled(status["allocatable"], from: status["capacity"])
        if status["addresses"]?.elements.isEmpty != false {
            status["addresses"] = usual.status["addresses"]
        }
        object.status = status
        return object
    }

    /// Returns whether the Node is current and its Lease renewed.
    func reportNode() async throws(StoreError) -> Bool {
        let name: String = node.profile.name
        let stored = try await node.link.get(ResourceKind.node.key(namespace: "", name: name))
        // A stand-in for a stored Node ends with that Node.
        guard stored != nil || node.profile.capacity != nil else { return true }
        var object: Object = stored.map(completed) ?? fresh(.node, namespace: "", metadata: [:])
        if let capacity: JSONObject = node.profile.capacity {
            if object.status.path("nodeInfo", "containerRuntimeVersion") != "simulated://1" {
                describe(&object)
            }
            // Whoever uses the node may give it another size, or extended resources.
            if object.status["capacity"] == nil {
                object.status["capacity"] = .object(capacity)
                object.status["allocatable"] = .object(capacity)
            }
        }
        if node.drivers != nil {
            for list in ["capacity", "allocatable"] {
                let count: JSON = .string("\(SimulatedDrivers.deviceCount)")
                object.status.set(count, at: list, SimulatedDrivers.resource)
            }
            object.status["volumesInUse"] = Publication.volumesInUse(node.disk.holdings.mounts)
        }
        var seen = NodeView(allocatable: amounts(CoreV1.Node(object).status.allocatable))
        seen.object = object
        view = seen
        var conditions: [JSON] = object.status["conditions"]?.elements ?? []
        for type in ["MemoryPressure", "DiskPressure", "PIDPressure", "Ready"] {
            let old: JSON? = conditions.first { $0["type"]?.stringValue == type }?["status"]
            let new: JSON = type == "Ready" && node.profile.isReady ? "True" : "False"
            // A pressure from before the simulation stays.
            guard old == nil || old == "Unknown" || type == "Ready" && old != new else {
                continue
            }
            let time: JSON = .string(node.clock.wall.rfc3339)
            conditions.removeAll { $0["type"]?.stringValue == type }
            conditions.append([
                "type": .string(type), "status": new,
                "lastHeartbeatTime": time, "lastTransitionTime": time, "reason": "Simulated",
            ])
        }
        object.status["conditions"] = .array(conditions)
        if object.json != stored?.json {
            guard case .written = await send(object) else { return false }
        }
        return try await renewLease(of: object)
    }

    private func renewLease(of owner: Object) async throws(StoreError) -> Bool {
        let namespace: String = "kube-node-lease"
        let key: Bytes = ResourceKind.lease.key(namespace: namespace, name: owner.name)
        var lease: Object =
            try await node.link.get(key) ?? fresh(.lease, namespace: namespace, metadata: [:])
        var reference = OwnerReference(controller: owner)
        (reference.isController, reference.blocksOwnerDeletion) = (false, false)
        lease.ownerReferences = [reference]
        lease.spec = [
            "holderIdentity": .string(owner.name), "leaseDurationSeconds": 40,
            "renewTime": .string(node.clock.wall.rfc3339Micro),
        ]
        guard case .written = await send(lease) else { return false }
        let now: MonotonicTime = timeline.now
        let isUnbroken: Bool =
            node.renewals.map { now.milliseconds(since: $0.last) <= node.profile.renewMilliseconds }
            ?? false
        node.renewals = (isUnbroken ? node.renewals?.first ?? now : now, now)
        return true
    }

    /// Deletes a released local volume of this node, and tries again until that has succeeded.
    func see(volume: Object, after delay: UInt64 = 5) {
        guard isReclaimable(volume) else { return }
        later(delay) {
            do throws(StoreError) {
                guard let current: Object = try await self.node.link.get(volume.key),
                    self.isReclaimable(current)
                else { return }
                self.node.onReclaim?(current)
                if case .written = await self.send(current, deletes: true) { return }
            } catch {}
            self.see(volume: volume, after: 5_000)
        }
    }

    private func isReclaimable(_ object: Object) -> Bool {
        let volume = CoreV1.PersistentVolume(object)
        return object.annotation("pv.kubernetes.io/provisioned-by") == VolumeRules.localProvisioner
            && object.annotation(VolumeRules.selectedNode) == node.profile.name
            && volume.status.phase == "Released"
            && volume.spec.persistentVolumeReclaimPolicy == "Delete"
    }
}
