import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Sandbox

/// Follows a trial's commits, and tells what happened to each workload.
final class Effects {
    /// A pod's topmost controller, or a pod without one.
    private final class Workload {
        let identity: JSON
        /// The pods at the start and now, by uid.
        var first: [String: Object] = [:]
        var present: [String: Object] = [:]
        /// The last state of each pod that has been removed.
        var gone: [String: Object] = [:]
        var ready: (before: Int, lowest: Int, now: Int) = (0, 0, 0)
        var isTouched: Bool = false

        init(_ identity: JSON) { self.identity = identity }
    }

    /// Why the drain cannot evict pods, by their uids.
    var refusals: [String: String] = [:]
    /// Why pods do not work in the end, by their uids.
    var reasons: [String: String] = [:]
    private unowned let sandbox: Sandbox
    private let lostNodes: Set<String>
    /// By the uids of workloads and of the controllers below them.
    private var workloads: [String: Workload] = [:]
    /// The last refused creation of each controller that has not succeeded since, by its uid.
    private var blocks: [String: String] = [:]

    init(_ sandbox: Sandbox, lostNodes: Set<String>) {
        self.sandbox = sandbox
        self.lostNodes = lostNodes
    }

    /// Takes these pods as the state before.
    func begin(_ pods: [Object]) {
        for pod in pods {
            let workload: Workload = workload(of: pod)
            (workload.first[pod.uid], workload.present[pod.uid]) = (pod, pod)
            let ready: Int = workload.ready.now + (pod.serves ? 1 : 0)
            workload.ready = (ready, ready, ready)
            if pod.node == nil { workload.isTouched = true }
        }
    }

    func observe(_ batch: CacheBatch) {
        var touched: [Workload] = []
        for event in batch.events {
            if event.kind == .event, let json: JSON = event.new?.object?.json {
                observe(event: json)
            }
            guard event.kind == .pod, let pod: Object = (event.new ?? event.old)?.object else {
                continue
            }
            let workload: Workload = workload(of: pod)
            if let old: Object = event.old?.object {
                self.workload(of: old).present[pod.uid] = nil
                if old.serves { self.workload(of: old).ready.now -= 1 }
            } else {
                blocks[pod.controllerOwner?.uid ?? ""] = nil
            }
            if event.new == nil {
                workload.gone[pod.uid] = pod
            } else {
                workload.present[pod.uid] = pod
                if pod.serves { workload.ready.now += 1 }
            }
            touched.append(workload)
        }
        for workload in touched {
            workload.isTouched = true
            workload.ready.lowest = min(workload.ready.lowest, workload.ready.now)
        }
    }

    private func observe(event: JSON) {
        guard event["reason"] == "FailedCreate", let about: JSON = event["involvedObject"],
            let object: Object = find(
                OwnerReference(about), in: about["namespace"]?.stringValue ?? "")
        else { return }
        blocks[object.uid] = event["message"]?.stringValue
        workload(of: object).isTouched = true
    }

    private func find(_ reference: OwnerReference, in namespace: String) -> Object? {
        guard let kind = Kinds.find(apiVersion: reference.apiVersion, kind: reference.kind) else {
            return nil
        }
        let found = sandbox.object(
            kind.storageKind, kind.isNamespaced ? namespace : "", reference.name)
        return found?.uid == reference.uid ? found : nil
    }

    /// Only what the built-in controllers own counts as theirs: an operator's Deployment is a
    /// workload of its own.
    private func workload(of object: Object) -> Workload {
        if let known: Workload = workloads[object.uid] { return known }
        var result: Workload?
        // Each step goes up a level, so that owners which form a circle end the walk.
        if let owner = object.controllerOwner, object.kind == .pod || object.kind == .replicaSet,
            owner.kind != "Pod", owner.kind != object.kind.kind
        {
            result = workloads[owner.uid]
            if result == nil, let found: Object = find(owner, in: object.namespace),
                found.kind.custom == nil, found.kind != .node
            {
                result = workload(of: found)
            }
        }
        let workload: Workload =
            result
            ?? Workload([
                "apiVersion": .string(object.kind.apiVersion), "kind": .string(object.kind.kind),
                "resource": .string(object.kind.qualifiedPlural),
                "namespace": .string(object.namespace), "name": .string(object.name),
            ])
        workloads[object.uid] = workload
        return workload
    }

    // MARK: The report

    /// One item for each workload to which something happens, by namespace and name.
    func items() -> [JSON] {
        for uid in refusals.keys { workloads[uid]?.isTouched = true }
        var blocked: [ObjectIdentifier: [String]] = [:]
        for (uid, message) in blocks {
            guard let workload: Workload = workloads[uid] else { continue }
            blocked[ObjectIdentifier(workload), default: []].append(message)
        }
        var seen: Set<ObjectIdentifier> = []
        var items: [(order: String, json: JSON)] = []
        for workload in workloads.values
        where workload.isTouched && seen.insert(ObjectIdentifier(workload)).inserted {
            let pods: [JSON] = fates(in: workload)
            let messages: [String] = blocked[ObjectIdentifier(workload), default: []].sorted()
            guard !pods.isEmpty || !messages.isEmpty else { continue }
            var item: JSON = workload.identity
            let (before, lowest, after) = workload.ready
            item["ready"] = [
                "before": .integer(Int64(before)), "lowest": .integer(Int64(lowest)),
                "after": .integer(Int64(after)),
            ]
            item["pods"] = .array(pods)
            item["blocked"] = .array(messages.map(JSON.string))
            // A DaemonSet needs no pod on a node that is gone.
            let bad: [JSON] =
                ["pending", "unready", "blocked"] + (item["kind"] == "DaemonSet" ? [] : ["lost"])
            let fails: Bool = pods.contains {
                bad.contains($0["effect"] ?? .null) && $0["already"] == nil
            }
            item["settles"] = .bool(messages.isEmpty && !fails)
            let order: [String] = ["namespace", "name", "kind"].compactMap { item[$0]?.stringValue }
            items.append((order.joined(separator: " "), item))
        }
        return items.sorted { $0.order < $1.order }.map(\.json)
    }

    private func fates(in workload: Workload) -> [JSON] {
        func sorted(_ pods: some Sequence<Object>) -> [Object] { pods.sorted { $0.name < $1.name } }
        let new: [Object] = sorted(
            workload.present.values.filter { workload.first[$0.uid] == nil && !$0.hasEnded })
        var replacements: [Object] = new.filter(\.serves)
        var fates: [JSON] = []
        // A replacement counts for a pod that had a node, before one that was Pending.
        let first: [Object] = sorted(workload.first.values.filter { !$0.hasEnded })
        for before in first.filter({ $0.node != nil }) + first.filter({ $0.node == nil }) {
            let now: Object? = workload.present[before.uid]
            let last: Object = now ?? workload.gone[before.uid] ?? before
            let isLeaving: Bool = now?.isBeingDeleted != false || last.hasEnded
            guard isLeaving else {
                if let fate: JSON = fate(ofRemaining: last, before: before) { fates.append(fate) }
                continue
            }
            if before.isBeingDeleted { continue }
            let index: Int? =
                replacements.firstIndex { $0.name == before.name } ?? replacements.indices.first
            let successor: Object? = index.map { replacements.remove(at: $0) }
            let cause: JSON? = last.condition("DisruptionTarget")
            var effect: String = successor == nil ? "deleted" : "restarted"
            if cause?["reason"] == "PreemptionByScheduler" {
                effect = "preempted"
            } else if cause != nil {
                effect = successor != nil ? "moved" : now == nil ? "evicted" : "lost"
            }
            let reason: String? = effect == "lost" ? "its node does not confirm its end" : nil
            fates.append(Self.fate(effect, before, from: before.node, to: successor?.node, reason))
        }
        fates += replacements.map { Self.fate("created", $0, isNew: true, to: $0.node) }
        for pod in new where !pod.serves && !pod.isBeingDeleted {
            fates.append(
                Self.fate(
                    pod.node == nil ? "pending" : "unready", pod, isNew: true, to: pod.node,
                    reason(for: pod)))
        }
        return fates
    }

    private func fate(ofRemaining pod: Object, before: Object) -> JSON? {
        if let refusal: String = refusals[pod.uid] {
            return Self.fate("blocked", pod, from: pod.node, refusal)
        }
        if let node: String = before.node, lostNodes.contains(node) {
            return Self.fate("lost", pod, from: node)
        }
        if before.node == nil {
            if let node: String = pod.node { return Self.fate("scheduled", pod, to: node) }
            var fate: JSON = Self.fate("pending", pod, reason(for: pod))
            fate["already"] = true
            return fate
        }
        guard pod.restarts > before.restarts else { return nil }
        return Self.fate("restarted", pod, from: pod.node, to: pod.node)
    }

    /// A pod may also wait without a fault, as at a scheduling gate.
    private func reason(for pod: Object) -> String? {
        reasons[pod.uid] ?? pod.condition("PodScheduled")?["message"]?.stringValue
    }

    /// The random part of a new pod's name will be another one.
    private static func fate(
        _ effect: String, _ pod: Object, isNew: Bool = false, from: String? = nil,
        to: String? = nil,
        _ reason: String? = nil
    ) -> JSON {
        let prefix: String? = isNew ? pod.metadata["generateName"]?.stringValue : nil
        let isGenerated: Bool = prefix != nil && pod.controllerOwner?.kind != "StatefulSet"
        var json: JSON = ["namespace": .string(pod.namespace)]
        json["name"] = .string(isGenerated ? (prefix ?? "") + "*" : pod.name)
        json["effect"] = .string(effect)
        for (key, value) in [("from", from), ("to", to), ("reason", reason)] {
            json[key] = value.map(JSON.string)
        }
        return json
    }
}

extension Object {
    var isReady: Bool { condition("Ready")?["status"] == "True" }
    fileprivate var serves: Bool { isReady && !isBeingDeleted }
    fileprivate var node: String? {
        spec["nodeName"]?.stringValue.flatMap { $0.isEmpty ? nil : $0 }
    }
    var hasEnded: Bool { status["phase"] == "Succeeded" || status["phase"] == "Failed" }

    fileprivate var restarts: Int64 {
        (status["containerStatuses"]?.elements ?? []).reduce(0) {
            $0.saturatingAdd($1["restartCount"]?.intValue ?? 0)
        }
    }

    fileprivate func condition(_ type: String) -> JSON? {
        status["conditions"]?.elements.first { $0["type"]?.stringValue == type }
    }
}
