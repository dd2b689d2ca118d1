import AgentCore
import Basics
import Documents
import DriverClient
import Kinds
import Objects
import PodRuntime
import Store

/// Shows the node's CSI drivers and attached volumes in its Node and its CSINode.
struct StorageReporter: Sendable {
    private static let nodeIDs: String = "csi.volume.kubernetes.io/nodeid"
    /// After its start, an agent keeps the entries of drivers that have yet to register again.
    private static let settleMilliseconds: UInt64 = 30_000

    private let host: DriverHost
    private let drivers: CSIDrivers
    private let ledger: Ledger<Publication>
    /// One write at a time, so that an older list cannot replace a newer one.
    private let isReporting: Watched<Bool> = Watched(false)

    init(_ host: DriverHost, _ drivers: CSIDrivers, _ ledger: Ledger<Publication>) {
        (self.host, self.drivers, self.ledger) = (host, drivers, ledger)
    }

    /// Runs until the task is cancelled. `node` is the Node as it was last read; while that and
    /// this node show nothing of CSI, no server is asked.
    func run(node: @Sendable () -> Object?) async {
        let started: MonotonicTime = .now()
        var reported: String?
        while !Task.isCancelled {
            let seen: Int = drivers.changes.value
            let isUsed: Bool =
                !drivers.table.current.isEmpty || !ledger.all.isEmpty
                || node()?.annotation(Self.nodeIDs) != nil || node()?.status["volumesInUse"] != nil
            let age: UInt64 = MonotonicTime.now().milliseconds(since: started)
            var problem: String?
            do {
                if isUsed || reported != nil {
                    try await reportVolumes()
                    try await reportDrivers(keepsOthers: age < Self.settleMilliseconds)
                }
            } catch {
                problem = RuntimeError("Error", error).message
            }
            if let problem, problem != reported, !Task.isCancelled {
                host.warn(nil, "FailedPluginRegistration", "cannot report CSI drivers: \(problem)")
            }
            reported = problem
            let pause: UInt64 = problem == nil ? Self.settleMilliseconds : 5_000
            await drivers.changes.wait(milliseconds: pause) { $0 != seen }
        }
    }

    /// Writes `volumesInUse`, which keeps the volumes from being detached.
    func reportVolumes() async throws {
        while isReporting.update({ exchange(&$0, with: true) }) {
            await isReporting.wait { !$0 }
            try Task.checkCancellation()
        }
        defer { isReporting.update { $0 = false } }
        try await host.access.edit(.node, name: host.nodeName) { node in
            node.status["volumesInUse"] = Publication.volumesInUse(ledger.all)
        }
    }

    private func reportDrivers(keepsOthers: Bool) async throws {
        let current: [String: DriverNodeInfo] = drivers.table.current.mapValues(\.details.info)
        var labelFailure: (any Error)?
        var refused: Set<String> = []
        // One at a time, because a node may not give itself every label.
        for (name, info) in current where !info.topology.segments.isEmpty {
            do {
                try await host.access.edit(.node, name: host.nodeName) { node in
                    for (key, value) in info.topology.segments { node.setLabel(key, value) }
                }
            } catch {
                labelFailure = DriverError("the topology of \(name): \(error)")
                refused.insert(name)
            }
        }
        let node: Object = try await host.access.require(.node, namespace: "", name: host.nodeName)
        let listed: [JSON] = try await writeCSINode(owner: node) { stored in
            let kept: [JSON] = stored.filter {
                refused.contains($0.string("name"))
                    || (keepsOthers && current[$0.string("name")] == nil)
            }
            let own: [JSON] = current.filter { !refused.contains($0.key) }.map(Self.entry)
            return (kept + own).sorted { $0.string("name") < $1.string("name") }
        }
        var identities: JSON = [:]
        for entry in listed { identities[entry.string("name")] = entry["nodeID"] }
        try await host.access.edit(.node, name: host.nodeName) { node in
            node.setAnnotation(Self.nodeIDs, listed.isEmpty ? nil : identities.description)
            node.setAnnotation("volumes.kubernetes.io/controller-managed-attach-detach", "true")
        }
        if let labelFailure { throw labelFailure }
    }

    private static func entry(_ name: String, _ info: DriverNodeInfo) -> JSON {
        var entry: JSON = ["name": .string(name), "nodeID": .string(info.nodeID)]
        let keys: [String] = info.topology.segments.keys.sorted()
        if !keys.isEmpty { entry["topologyKeys"] = JSON(strings: keys) }
        if info.maxVolumes > 0 {
            entry["allocatable"] = ["count": .integer(min(info.maxVolumes, Int64(Int32.max)))]
        }
        return entry
    }

    /// Returns the drivers that it lists.
    private func writeCSINode(owner node: Object, _ wanted: ([JSON]) -> [JSON]) async throws
        -> [JSON]
    {
        func identity(_ entry: JSON) -> [JSON] {
            [entry["nodeID"] ?? "", .array(entry["topologyKeys"]?.elements ?? [])]
        }
        let blank = Object(
            kind: .csiNode,
            json: [
                "apiVersion": "storage.k8s.io/v1", "kind": "CSINode",
                "metadata": ["name": .string(node.name)],
            ])
        var owner = OwnerReference(controller: node)
        (owner.isController, owner.blocksOwnerDeletion) = (false, false)
        var listed: [JSON] = []
        // An entry is immutable, so one that has changed is removed first.
        for _ in 0..<2 {
            var isComplete: Bool = true
            try await host.access.edit(.csiNode, name: node.name, ifMissing: blank) { object in
                let stored: [JSON] = object.spec["drivers"]?.elements ?? []
                let all: [JSON] = wanted(stored)
                listed = all.filter { entry in
                    stored.allSatisfy {
                        $0["name"] != entry["name"] || identity($0) == identity(entry)
                    }
                }
                isComplete = listed.count == all.count
                object.ownerReferences = [owner]
                object.spec["drivers"] = .array(listed)
            }
            if isComplete { break }
        }
        return listed
    }
}
