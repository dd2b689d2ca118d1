import AgentCore
import Basics
import Devices
import Documents
import GateCalls
import Kinds
import Objects
import PodRuntime
import Reconciling
import Resources
import Store
import Views
import Volumes

/// Registers the node, keeps its status and renews its Lease.
struct NodeReporter: Sendable {
    struct State: Sendable {
        /// The Node as it was last read.
        var object: Object?
        /// The pressure conditions that are true.
        var pressures: Set<String> = []
        /// Further conditions by type. Null removes one.
        var measured: [String: JSON] = [:]
        var devices: [String: DevicePlugins.Count] = [:]
        /// 0 while it is not served; nil until the first attempt.
        var kubeletPort: Int?
        var isShuttingDown: Bool = false
    }

    /// An unchanged status is written this often, as upstream.
    static let statusMilliseconds: UInt64 = 300_000

    let access: ObjectAccess
    let nodeName: String
    let facts: HostFacts
    let state: Watched<State>
    let runtime: any ContainerRuntime
    let storageDirectory: String
    let labels: [(String, String)]
    let externalAddresses: [IPAddress]
    let register: (@Sendable () async -> Void)?
    let annotations: @Sendable () -> [String: String]
    let events: AgentEvents

    func run() async {
        var lastStatus: MonotonicTime?
        var hasFailed: Bool = false
        await state.wait(milliseconds: 2_000) { $0.kubeletPort != nil }
        while !Task.isCancelled {
            let now = MonotonicTime.now()
            var isStale = true
            if let lastStatus {
                isStale = now.milliseconds(since: lastStatus) >= Self.statusMilliseconds
            }
            let seen: State = state.value
            let hasProblem: Bool = runtime.problem != nil
            // One call renews the Lease and tells whether the Node must be read again.
            var revision: Int64?
            if let node: Object = seen.object, !hasFailed {
                revision = try? await access.gate?.heartbeat(of: node)
            }
            let isKnown: Bool = !isStale && revision != nil && revision == seen.object?.revision
            let isReported = await report(isStale: isStale, known: isKnown ? seen.object : nil)
            if isReported, isStale { lastStatus = now }
            var isRenewed: Bool = revision != nil && seen.object?.uid == state.value.object?.uid
            if !isRenewed { isRenewed = await renew() }
            hasFailed = !isRenewed
            let calm: UInt64 = hasProblem ? 2_000 : NodeLease.renewMilliseconds
            let pause: UInt64 = isReported && isRenewed ? calm : 500
            await state.wait(milliseconds: pause) {
                $0.pressures != seen.pressures || $0.kubeletPort != seen.kubeletPort
                    || $0.devices != seen.devices || $0.isShuttingDown != seen.isShuttingDown
                    || $0.measured != seen.measured
            }
        }
    }

    /// Writes the node if it is missing, outdated or stale; false if the store did not take it.
    private func report(isStale: Bool, known: Object?) async -> Bool {
        let key = ResourceKind.node.key(namespace: "", name: nodeName)
        var found: Object? = known
        do {
            if found == nil { found = try await access.get(key) }
        } catch {
            // That is how a removed host learns of its removal.
            if error.code == .permissionDenied { await register?() }
            return false
        }
        state.update { [found] in $0.object = found }
        let images: [CoreV1.ContainerImage]? = await images()
        var annotations: [String: String] = annotations()
        let resources: String = devices.keys.sorted().joined(separator: ",")
        if !resources.isEmpty { annotations[NodeCore.deviceResourcesAnnotation] = resources }
        if facts.settings.hasCloudProvider {
            annotations[CloudProvider.addressAnnotation] = hostIPs.joined(separator: ",")
        }
        for _ in 0..<5 {
            let wall = WallTime.now()
            var node: Object
            if let present = found {
                node = present
                let wanted = CoreV1.NodeStatus(status(node.status, wall))
                let stored = CoreV1.NodeStatus(node.status)
                let isCurrent: Bool =
                    Self.agree(stored, wanted)
                    && annotations.allSatisfy { present.annotation($0.key) == $0.value }
                    && (images ?? stored.images).map(\.names) == stored.images.map(\.names)
                guard isStale || !isCurrent else { return true }
                for (key, value) in allLabels where node.label(key) != value {
                    node.setLabel(key, value)
                }
            } else if let register {
                await register()
                found = try? await access.get(key)
                continue
            } else {
                guard let fresh = fresh(wall) else { return false }
                node = fresh
            }
            if let id = facts.settings.providerID, CoreV1.Node(node).spec.providerID.isEmpty {
                node.json.set(.string(id), at: "spec", "providerID")
            }
            var status = CoreV1.NodeStatus(status(node.status, wall))
            if let images { status.images = images }
            node.status = status.json
            node.setAnnotation(LocalStorage.pathAnnotation, storageDirectory)
            for (key, value) in annotations { node.setAnnotation(key, value) }
            switch await access.put(node) {
            case .written:
                NodeChanges.between(found, node).forEach(events.recordAboutNode)
                return true
            case .conflict(let other): found = other
            case .failed: return false
            }
        }
        return false
    }

    private static func agree(_ stored: CoreV1.NodeStatus, _ wanted: CoreV1.NodeStatus) -> Bool {
        func conditions(_ status: CoreV1.NodeStatus) -> Set<[String]> {
            Set(status.conditions.map { [$0.type, $0.status, $0.message] })
        }
        func port(_ status: JSON) -> Int64 {
            status.path("daemonEndpoints", "kubeletEndpoint", "Port")?.intValue ?? 0
        }
        return conditions(stored) == conditions(wanted)
            && amounts(stored.capacity) == amounts(wanted.capacity)
            && amounts(stored.allocatable) == amounts(wanted.allocatable)
            && port(stored.json) == port(wanted.json)
            && stored.runtimeHandlers.map(\.json) == wanted.runtimeHandlers.map(\.json)
    }

    /// The 50 largest, for the scheduler's image locality. Nil if the runtime does not answer.
    private func images() async -> [CoreV1.ContainerImage]? {
        guard let store = runtime.images else { return [] }
        let listed: [RuntimeImage]?? = await interruptible {
            try? await store.list()
        } by: {
            try? await Task.sleep(for: .seconds(2))
        }
        guard let images = listed ?? nil else { return nil }
        return images.sorted { ($0.bytes, $0.id) > ($1.bytes, $1.id) }.prefix(50).map { image in
            var entry = CoreV1.ContainerImage()
            entry.names = Array(image.digests.prefix(2) + image.tags.prefix(3))
            entry.sizeBytes = Int64(clamping: image.bytes)
            return entry
        }
    }

    /// The Node remembers the plugins' resources, so that a node that has lost its own records
    /// offers none of them before the plugin is back.
    private var devices: [String: DevicePlugins.Count] {
        let seen: State = state.value
        let earlier = NodeCore.deviceResources(of: seen.object).map {
            ($0, DevicePlugins.Count.unregistered)
        }
        return seen.devices.merging(earlier) { own, _ in own }
    }

    private var hostIPs: [String] { [facts.hostIP, facts.hostIPv6].filter { !$0.isEmpty } }

    private var allLabels: [(String, String)] {
        [
            ("kubernetes.io/hostname", nodeName), ("kubernetes.io/os", "linux"),
            ("kubernetes.io/arch", facts.architecture), ("beta.kubernetes.io/os", "linux"),
            ("beta.kubernetes.io/arch", facts.architecture),
        ] + labels
    }

    private func fresh(_ wall: WallTime) -> Object? {
        var labels = JSONObject()
        for (key, value) in allLabels { labels[key] = .string(value) }
        var spec = CoreV1.NodeSpec()
        spec.podCIDR = runtime.host.podRange.description
        spec.podCIDRs = [spec.podCIDR, runtime.host.ipv6?.podRange.description].compactMap { $0 }
        if facts.settings.hasCloudProvider { spec.taints = [CloudProvider.taint] }
        let json: JSON = [
            "apiVersion": "v1", "kind": "Node",
            "metadata": ["name": .string(nodeName), "labels": .object(labels)], "spec": spec.json,
        ]
        var random = SystemRandomNumberGenerator()
        let prepared = try? Strategy.prepareCreate(
            .node, json, namespace: "", now: wall, uid: Names.uid(using: &random), nameSuffix: "")
        return prepared.map { Object(kind: .node, json: $0) }
    }

    private func status(_ stored: JSON, _ wall: WallTime) -> JSON {
        var status = stored
        var resources: JSON = [
            "cpu": .string(String(facts.processors)),
            "ephemeral-storage": .string("\(facts.diskBytes / 1024)Ki"),
            "memory": .string("\(facts.memoryBytes / 1024)Ki"),
            "pods": .string(String(facts.settings.podsMax)),
        ]
        // Extended resources are added by the cluster's operator.
        for member in CoreV1.NodeStatus(stored).capacity where member.key.contains("/") {
            resources[member.key] = member.value
        }
        let devices = devices.sorted { $0.key < $1.key }
        for (name, count) in devices {
            resources[name] = count.capacity.map { .string(String($0)) } ?? resources[name]
        }
        status["capacity"] = resources
        for (name, count) in devices where resources[name] != nil {
            resources[name] = .string(String(count.allocatable))
        }
        for (name, amount) in facts.allocatable where facts.settings.reserved[name] != nil {
            resources[name] = .string(quantityText(amount, of: name))
        }
        status["allocatable"] = resources
        let addresses: [JSON] = hostIPs.map { ["type": "InternalIP", "address": .string($0)] }
        let external: [JSON] = externalAddresses.map {
            ["type": "ExternalIP", "address": .string($0.description)]
        }
        let hostName: JSON = ["type": "Hostname", "address": .string(nodeName)]
        // A cloud provider's list stays while it has the address that other nodes route to.
        let isListed: Bool = CoreV1.NodeStatus(stored).addresses.contains {
            $0.type == "InternalIP" && $0.address == facts.hostIP
        }
        if !facts.settings.hasCloudProvider || !isListed {
            status["addresses"] = .array(addresses + external + [hostName])
        }
        let port: JSON = .integer(Int64(state.value.kubeletPort ?? 0))
        status["daemonEndpoints"] = ["kubeletEndpoint": ["Port": port]]
        status["nodeInfo"] = [
            "machineID": .string(facts.machineID), "systemUUID": .string(facts.systemUUID),
            "bootID": .string(facts.bootID), "kernelVersion": .string(facts.kernel),
            "osImage": .string(facts.osImage),
            "containerRuntimeVersion": .string(runtime.version),
            "kubeletVersion": .string(MartletVersion.gitVersion), "kubeProxyVersion": "",
            "operatingSystem": "linux", "architecture": .string(facts.architecture),
        ]
        status["conditions"] = .array(conditions(stored["conditions"]?.elements ?? [], wall))
        status["declaredFeatures"] = [
            "InPlacePodLevelResourcesVerticalScaling", "InPlacePodVerticalScalingInitContainers",
            "RestartAllContainersOnContainerExits",
        ]
        var result = CoreV1.NodeStatus(status)
        runtime.features.report(in: &result)
        return result.json
    }

    private func conditions(_ old: [JSON], _ wall: WallTime) -> [JSON] {
        var own: [(type: String, status: String, reason: String, message: String)] = [
            (
                "MemoryPressure", "False", "KubeletHasSufficientMemory",
                "kubelet has sufficient memory available"
            ),
            ("DiskPressure", "False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
            (
                "PIDPressure", "False", "KubeletHasSufficientPID",
                "kubelet has sufficient PID available"
            ),
            ("Ready", "True", "KubeletReady", "kubelet is posting ready status"),
        ]
        let lacks: [(reason: String, resource: String)] = [
            ("KubeletHasInsufficientMemory", "memory"), ("KubeletHasDiskPressure", "disk space"),
            ("KubeletHasInsufficientPID", "process ids"),
        ]
        for (index, lack) in lacks.enumerated()
        where state.value.pressures.contains(own[index].type) {
            own[index] = (
                own[index].type, "True", lack.reason, "the node is low on \(lack.resource)"
            )
        }
        if let problem = state.value.isShuttingDown ? "node is shutting down" : runtime.problem {
            own[3] = ("Ready", "False", "KubeletNotReady", problem)
        }
        let measured = state.value.measured
        // Scripts expect Ready to be the last.
        for (type, json) in measured.sorted(by: { $0.key > $1.key }) where json != .null {
            let condition = CoreV1.NodeCondition(json)
            own.insert((type, condition.status, condition.reason, condition.message), at: 3)
        }
        let types = Set(own.map(\.type)).union(measured.keys)
        var result = old.filter { !types.contains(CoreV1.NodeCondition($0).type) }
        for condition in own {
            let before = old.first { $0["type"]?.stringValue == condition.type }
            let isSame = before?["status"]?.stringValue == condition.status
            let changed = isSame ? before?["lastTransitionTime"] : nil
            result.append([
                "type": .string(condition.type), "status": .string(condition.status),
                "lastHeartbeatTime": .string(wall.rfc3339),
                "lastTransitionTime": changed ?? .string(wall.rfc3339),
                "reason": .string(condition.reason), "message": .string(condition.message),
            ])
        }
        return result
    }

    /// Writes the whole Lease, which every server takes.
    private func renew() async -> Bool {
        for _ in 0..<3 {
            let lease: Object
            do {
                lease = NodeLease.renewed(
                    try await access.get(NodeLease.key(of: nodeName)), of: nodeName,
                    nodeUID: state.value.object?.uid ?? "", now: .now())
            } catch {
                return false
            }
            switch await access.put(lease) {
            case .written: return true
            case .conflict: continue
            case .failed: return false
            }
        }
        return false
    }
}
