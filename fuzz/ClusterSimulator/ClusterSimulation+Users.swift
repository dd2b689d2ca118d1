import Basics
import Documents
import Kinds
import Objects
import Pipeline
import Reconciling
import Sandbox

/// What users do. Any of their requests may fail, and they do not try again.
extension ClusterSimulation {
    static let namespaces: [String] = ["default", "shop"]

    func prepareCluster() async {
        var priority: Object = Manifests.object(.priorityClass, "", "high")
        priority.json["value"] = 1_000
        var objects: [Object] = [priority]
        if usesDrivers { objects.append(Manifests.diskClass) }
        if options.pods > 0 {
            var random = SeededRandom(seed: 1)
            var spec: JSON = ["selector": ["matchLabels": ["app": "base"]]]
            spec["replicas"] = .integer(Int64(options.pods))
            spec["template"] = Manifests.template(
                app: "base", image: "server:1", cpu: "10m", &random)
            objects.append(Manifests.object(.deployment, "default", "base", spec: spec))
        }
        do {
            try await prepare("default")
            for object in objects { try await put(object) }
        } catch { fail("setup", error.message) }
    }

    private func prepare(_ namespace: String) async throws(APIError) {
        let wanted: [Object] = [
            Manifests.object(.namespace, "", namespace),
            Manifests.object(.configMap, namespace, "settings"), Manifests.service(in: namespace),
        ]
        for object in wanted where view[ObjectReference(object)] == nil { try await put(object) }
    }

    private func put(_ object: Object) async throws(APIError) {
        try await sandbox.put(object.json, object.kind, as: user)
    }

    func delete(_ object: Object, _ propagation: DeleteOptions.Propagation = .background)
        async throws(APIError)
    {
        var deletion = DeleteOptions()
        deletion.propagation = propagation
        _ = try await sandbox.pipeline.delete(
            object.kind, namespace: object.namespace, name: object.name, deletion, user)
    }

    func act(_ action: Action, _ random: inout SeededRandom) async {
        note("user: \(action)")
        beginSession(action.rawValue)
        let before: ClusterView = view
        defer { if ![.rewind, .undo, .plan].contains(action) { recordAction(since: before) } }
        do {
            if try await attempt(action, &random) { count(action.rawValue) }
        } catch {
            note("user: \(error.message)")
            if error.code == 422 || error.code == 400 { fail("manifest", error.message) }
        }
    }

    /// Returns whether there was anything to do it to.
    private func attempt(_ action: Action, _ random: inout SeededRandom) async throws(APIError)
        -> Bool
    {
        let namespace: String = random.chance(3, in: 4) ? "default" : "shop"
        if [.apply, .policy, .budget, .quota].contains(action) {
            try await prepare(namespace)
            try await create(action, in: namespace, &random)
            return true
        }
        if action == .rewind || action == .undo { return await takeBack(action, &random) }
        if action == .plan { return try await planAndApply(&random) }
        guard let object: Object = random.any(of: subjects(of: action)) else { return false }
        switch action {
        case .configure:
            let changed: Object = Manifests.configured(object, &random)
            try await sandbox.edit(object, as: user) { $0.json = changed.json }
        case .scale:
            let replicas = Int64(random.below(6))
            try await sandbox.edit(object, as: user) { $0.spec["replicas"] = .integer(replicas) }
        case .edit:
            let image: JSON = Manifests.serverImage(&random)
            try await sandbox.edit(object, as: user) { changed in
                var spec: JSON = changed.spec.path("template", "spec") ?? changed.spec
                spec.updateEach("containers") { $0["image"] = image }
                if changed.kind == .pod { return changed.spec = spec }
                changed.json.set(spec, at: "spec", "template", "spec")
            }
        case .relabel:
            let role: String = object.label("role") == "front" ? "back" : "front"
            try await sandbox.edit(object, as: user) { $0.setLabel("role", role) }
        case .delete: try await delete(object, random.pick([.background, .foreground, .orphan]))
        case .deleteClaim:
            for pod in view.all(.pod, in: object.namespace)
            where pod.nodeName.isEmpty && pod.names(claim: object.name) {
                memory.takenClaims[pod.uid] = object.name
            }
            try await delete(object)
        case .drain: try await drain(object, &random)
        case .share:
            let others: [Object] = subjects(of: .share).filter { $0.namespace == object.namespace }
            var shared = Manifests.object(.configMap, object.namespace, "shared-\(random.below(3))")
            shared.ownerReferences = ([object] + others.filter { $0 != object }).map { owner in
                var reference = OwnerReference(controller: owner)
                (reference.isController, reference.blocksOwnerDeletion) = (false, false)
                return reference
            }
            try await put(shared)
        default: try await delete(object)
        }
        return true
    }

    private func subjects(of action: Action) -> [Object] {
        func own(_ kinds: [ResourceKind]) -> [Object] {
            kinds.flatMap(view.all).filter { $0.controllerOwner == nil && !$0.isBeingDeleted }
        }
        switch action {
        case .scale: return own(Manifests.scalable)
        case .edit:
            let pods: [Object] = own([.pod]).filter { $0.spec["restartPolicy"] == "Always" }
            return own([.deployment, .statefulSet, .daemonSet]) + pods
        case .delete, .share: return own(Manifests.workloads)
        case .deletePod, .relabel: return view.all(.pod)
        case .drain, .deleteNode: return view.all(.node)
        case .deleteNamespace: return view.all(.namespace).filter { $0.name == "shop" }
        case .deleteClaim: return view.all(.persistentVolumeClaim)
        case .configure:
            // Few objects get many edits, and those with data get the most.
            let sets: [Object] = own([.statefulSet]).filter {
                $0.spec["volumeClaimTemplates"] != nil
            }
            return own([.deployment, .statefulSet]).prefix(2) + sets
                + view.all(.configMap).filter { $0.name == "settings" }.prefix(1)
        case .apply, .policy, .budget, .quota, .rewind, .undo, .plan: return []
        }
    }

    private func create(_ action: Action, in namespace: String, _ random: inout SeededRandom)
        async throws(APIError)
    {
        switch action {
        case .policy: try await put(Manifests.policy(in: namespace, &random))
        case .quota:
            let hard: JSON = ["pods": .string("\(3 + random.below(6))")]
            try await put(Manifests.object(.resourceQuota, namespace, "pods", spec: ["hard": hard]))
        case .budget:
            guard view.count(.podDisruptionBudget, in: namespace) == 0 else { return }
            var spec: JSON = ["selector": ["matchLabels": ["role": "front"]]]
            spec["minAvailable"] = .integer(Int64(1 + random.below(3)))
            try await put(Manifests.object(.podDisruptionBudget, namespace, "front", spec: spec))
        default:
            let kind = random.pick(
                Manifests.workloads + [.deployment, .statefulSet, .statefulSet, .job])
            var workload: Object = Manifests.workload(kind, in: namespace, &random)
            if usesDrivers { Manifests.addDriverParts(to: &workload, &random) }
            if view[ObjectReference(workload)] == nil { try await put(workload) }
        }
    }

    /// One pass of `kubectl drain`. The node is uncordoned later.
    private func drain(_ node: Object, _ random: inout SeededRandom) async throws(APIError) {
        try await sandbox.edit(node, as: user) { $0.spec["unschedulable"] = true }
        timeline.after(random.milliseconds(upToSeconds: 30)) { [unowned self, user] in
            try? await sandbox.edit(node, as: user) { $0.spec["unschedulable"] = nil }
        }
        await evict(view.pods(onNode: node.name))
    }

    func evict(_ pods: [Object]) async {
        forgiveBudgets()
        for pod in pods where pod.controllerOwner?.kind != "DaemonSet" {
            memory.evicted = pod.uid
            defer { memory.evicted = nil }
            do { try await sandbox.evict(pod, as: user) } catch { note("user: \(error.message)") }
        }
    }

    /// After this, every workload can be complete and nothing starts by itself.
    func liftLimits() async {
        do {
            for node in view.all(.node) {
                _ = try await sandbox.pipeline.update(
                    .node, namespace: "", name: node.name, subresource: .status, user
                ) {
                    var json: JSON = $0.json
                    json.set("200", at: "status", "allocatable", "cpu")
                    return json
                }
                try await sandbox.edit(node, as: user) { $0.spec["unschedulable"] = nil }
                try await setOutOfService(node.name, false)
            }
            for quota in view.all(.resourceQuota) {
                try await sandbox.edit(quota, as: user) { $0.spec["hard"] = ["pods": "1000"] }
            }
            for cron in view.all(.cronJob) {
                try await sandbox.edit(cron, as: user) { $0.spec["suspend"] = true }
            }
            for name in Self.namespaces
            where view.object(.namespace, "", name)?.isBeingDeleted == false {
                try await prepare(name)
            }
        } catch { fail("setup", error.message) }
    }
}
