import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Sandbox

/// A user plans a change and then makes it. Where the plan's assumptions hold, both must name the
/// same workloads as restarted, moved and Pending.
extension ClusterSimulation {
    /// Longer than a pod takes to stop, or to pass its readiness probe.
    private static let pauseSeconds: UInt64 = 35

    /// Returns whether there was anything to plan.
    func planAndApply(_ random: inout SeededRandom) async throws(APIError) -> Bool {
        // After the faults, the cluster has converged.
        if !isHealed { await calmDown(quietSeconds: 12, limitSeconds: 45) }
        let workloads: [Object] = [ResourceKind.deployment, .statefulSet, .daemonSet]
            .flatMap(view.all).filter { !view.dooms($0) }
        let steady: [Object] = workloads.filter(isSteady)
        guard let target: Object = random.any(of: steady.isEmpty ? workloads : steady) else {
            return false
        }
        let before: ClusterView = view
        let isComparable: Bool = leavesNothingToChance(target)
        var drained: Object?
        var manifest: JSON?
        // While nodes are full, the scheduler's free choices decide what a drain leaves Pending.
        if isHealed, random.chance(1, in: 3) {
            drained = random.any(of: view.all(.node))
        } else {
            manifest = changed(target, &random)
        }
        let query: [String: String] = drained.map { ["drain": $0.name] } ?? [:]
        let plan: JSON = try await call("plan", query, body: manifest)
        if view.revision != before.revision { fail("plan", "a plan has written") }
        if let drained {
            try await drainWhole(drained)
        } else {
            defer { recordAction(since: before) }
            _ = try await call("apply", [:], body: manifest)
        }
        guard isComparable else { return true }
        await settle(isHealed ? nil : target)
        let evicted: [Object] = drained.map { before.pods(onNode: $0.name) } ?? []
        let only: String? = isHealed ? nil : target.title + " "
        let planned: [String] = Self.effects(in: plan).filter { $0.hasPrefix(only ?? "") }
        let real: [String] = effects(since: before, evicted: evicted).filter {
            $0.hasPrefix(only ?? "")
        }
        note("planned: \(planned)")
        if planned != real { fail("plan", "it names \(planned), but the change led to \(real)") }
        count("compared")
        return true
    }

    /// A new image, another size, or a request that few nodes or none have room for.
    private func changed(_ workload: Object, _ random: inout SeededRandom) -> JSON {
        var spec: JSON = workload.spec
        var pod: JSON = spec.path("template", "spec") ?? [:]
        switch random.below(workload.kind == .daemonSet ? 1 : 3) {
        case 0:
            let image: JSON = .string("server:\(100 + random.below(1_000))")
            pod.updateEach("containers") { $0["image"] = image }
        case 1: spec["replicas"] = .integer(Int64(random.below(7)))
        default:
            // A node has 2 CPUs during the faults, and 200 after them.
            let cpu: JSON =
                isHealed ? random.pick(["150", "150", "300"]) : random.pick(["1", "3"])
            pod.updateEach("containers") { $0.set(cpu, at: "resources", "requests", "cpu") }
        }
        spec.set(pod, at: "template", "spec")
        return Manifests.object(workload.kind, workload.namespace, workload.name, spec: spec).json
    }

    /// All its pods are ready, and their containers do what a plan assumes.
    private func isSteady(_ workload: Object) -> Bool {
        let image: JSON? = workload.spec.path("template", "spec", "containers")?[0]?["image"]
        let pods: [Object] = view.all(.pod, in: workload.namespace).filter {
            view.workload(of: $0) == workload.title && !$0.hasEnded
        }
        let name: Substring = (image?.stringValue ?? "").prefix { $0 != ":" }
        return (isHealed || name == "server" || name == "slow") && !pods.isEmpty
            && pods.allSatisfy {
                $0.isReady && $0.isActive && $0.spec["containers"]?[0]?["image"] == image
            }
            && workload.reported("observedGeneration") == Int(workload.generation)
    }

    /// False if other pods compete with the workload's for room or quota, or if they may run
    /// differently from how a plan assumes.
    private func leavesNothingToChance(_ workload: Object) -> Bool {
        let isWaiting: Bool = view.all(.pod).contains {
            $0.isBeingDeleted || ($0.nodeName.isEmpty && !$0.hasEnded)
        }
        if isWaiting || !isSteady(workload) { return false }
        if isHealed { return true }
        let nodes: [Object] = view.all(.node).filter {
            $0.isReady && $0.spec["taints"]?[0] == nil
        }
        return nodes.count == sandbox.hosts.count && view.count(.cronJob) == 0
            && view.count(.resourceQuota, in: workload.namespace) == 0
            && !view.all(.pod).contains { $0.controllerOwner?.kind == "Job" && !$0.hasEnded }
            && workload.spec.path("template", "spec", "priorityClassName") == nil
            && view.object(.configMap, workload.namespace, "settings") != nil
    }

    /// Waits until the pods of one workload, or of all, have stopped changing.
    private func settle(_ workload: Object?) async {
        func versions() -> [Int64] {
            view.all(.pod).filter { workload == nil || view.workload(of: $0) == workload?.title }
                .map(\.revision)
        }
        for _ in 0..<30 where violation == nil {
            let earlier: [Int64] = versions()
            await sandbox.run(milliseconds: Self.pauseSeconds * 1_000)
            if versions() == earlier { return }
        }
        fail("plan", "the pods keep changing after a change that was planned", .liveness)
    }

    /// As `kubectl drain` does, it tries again every five seconds, until a budget lets no more go.
    private func drainWhole(_ node: Object) async throws(APIError) {
        try await sandbox.edit(node, as: user) { $0.spec["unschedulable"] = true }
        var left: [Object] = view.pods(onNode: node.name)
        var idleSeconds: UInt64 = 0
        while !left.isEmpty, idleSeconds < 2 * Self.pauseSeconds, violation == nil {
            await evict(left)
            let refused: [Object] = left.filter {
                view.object(uid: $0.uid)?.isBeingDeleted == false
                    && $0.controllerOwner?.kind != "DaemonSet"
            }
            idleSeconds = refused.count < left.count ? 0 : idleSeconds + 5
            left = refused
            await sandbox.run(milliseconds: 5_000)
        }
    }

    /// Sorted lines such as `deployment shop/web moved`.
    private static func effects(in plan: JSON) -> [String] {
        var lines: Set<String> = []
        for item in plan["items"]?.elements ?? [] {
            let words: [String] = ["kind", "namespace", "name"].compactMap { item[$0]?.stringValue }
            for effect in (item["pods"]?.elements ?? []).compactMap({ $0["effect"]?.stringValue })
            where ["restarted", "moved", "pending"].contains(effect) {
                lines.insert("\(words[0].lowercased()) \(words[1])/\(words[2]) \(effect)")
            }
        }
        return lines.sorted()
    }

    /// The same lines for what has really happened.
    private func effects(since before: ClusterView, evicted: [Object]) -> [String] {
        var lines: Set<String> = []
        var renewed: Set<String> = []
        for pod in view.all(.pod) where pod.isActive {
            if pod.nodeName.isEmpty { lines.insert(view.workload(of: pod) + " pending") }
            if pod.isReady, before.object(uid: pod.uid) == nil {
                renewed.insert(view.workload(of: pod))
            }
        }
        for pod in before.all(.pod) where pod.isActive && view.object(uid: pod.uid) == nil {
            let workload: String = before.workload(of: pod)
            guard renewed.contains(workload) else { continue }
            lines.insert(workload + (evicted.contains(pod) ? " moved" : " restarted"))
        }
        return lines.sorted()
    }
}

extension ClusterView {
    /// The title of the Deployment or the controller of a pod, or else its own.
    fileprivate func workload(of object: Object) -> String {
        guard object.kind == .pod || object.kind == .replicaSet,
            let owner: Object = object.controllerOwner.flatMap({ self.object(uid: $0.uid) })
        else { return object.title }
        return workload(of: owner)
    }
}
