import Admission
import Basics
import Controllers
import Documents
import DynamicAdmission
import Identity
import Kinds
import Logging
import ObjectCache
import Objects
import Pipeline
import PluginParameters
import Reconciling
import Scheduler
import Store
import Testing
import Tokens
import Views

/// People's webhooks and policies match on the user and the subresource of a controller's write.
@Suite(.timeLimit(.minutes(5))) struct AttributionTests {
    /// Notes each request as `user operation resource/subresource`.
    private struct Witness: ValidatingAdmission {
        let seen = Locked<Set<String>>([])

        func handles(_ request: AdmissionRequest) -> Bool { request.kind != .event }

        func validate(_ request: AdmissionRequest, _ session: AdmissionSession) {
            let user = request.options.reviewedUser.map(shortName) ?? ""
            let part = request.subresource.rawValue
            let resource = request.kind.plural + (part.isEmpty ? "" : "/" + part)
            seen.withLock { _ = $0.insert("\(user) \(request.operation) \(resource)") }
        }
    }

    private static func shortName(_ user: UserInfo) -> String {
        user.serviceAccount.flatMap { $0.namespace == "kube-system" ? $0.name : nil } ?? user.name
    }

    private static let accounts: [(component: String, kind: ResourceKind, user: String)] = [
        ("namespace-controller", .namespace, "namespace-controller system:apiserver"),
        ("service-account-controller", .serviceAccount, "service-account-controller"),
        ("root-ca-certificate-publisher", .configMap, "root-ca-cert-publisher"),
        ("serviceaccount-token-controller", .secret, "system:kube-controller-manager"),
        ("clusterrole-aggregation-controller", .clusterRole, "clusterrole-aggregation-controller"),
        ("deployment-controller", .replicaSet, "deployment-controller"),
        ("replicaset-controller", .pod, "replicaset-controller"),
        ("replication-controller", .pod, "replication-controller"),
        ("statefulset-controller", .pod, "statefulset-controller"),
        ("daemonset-controller", .pod, "daemon-set-controller"),
        ("job-controller", .pod, "job-controller"),
        ("cronjob-controller", .job, "cronjob-controller"),
        ("ttl-after-finished-controller", .job, "ttl-after-finished-controller"),
        ("horizontal-pod-autoscaler", .deployment, "horizontal-pod-autoscaler"),
        ("disruption-controller", .pod, "disruption-controller"),
        ("garbage-collector-controller", .secret, "generic-garbage-collector"),
        ("resourcequota-controller", .resourceQuota, "resourcequota-controller"),
        ("node-controller", .node, "node-controller"),
        ("taint-eviction-controller", .pod, "node-controller"),
        ("node-ipam-controller", .node, "node-controller"),
        ("pod-garbage-collector", .pod, "pod-garbage-collector"),
        ("endpoint-controller", .endpoints, "endpoint-controller"),
        ("endpoint-controller", .endpointSlice, "endpointslice-controller"),
        ("endpointslice-mirroring-controller", .endpointSlice, "endpointslicemirroring-controller"),
        ("service-controller", .service, "service-controller"),
        ("crd-controller", .customResourceDefinition, "system:apiserver"),
        ("persistentvolume-controller", .persistentVolumeClaim, "persistent-volume-binder"),
        ("volume-lifecycle-controller", .persistentVolume, "persistent-volume-binder"),
        ("pvc-protection-controller", .persistentVolumeClaim, "pvc-protection-controller"),
        ("ephemeral-volume-controller", .persistentVolumeClaim, "ephemeral-volume-controller"),
        (
            "volumeattributesclass-protection-controller", .volumeAttributesClass,
            "volumeattributesclass-protection-controller"
        ),
    ]

    private let store = MemoryStore()
    private let witness = Witness()
    private var client: StoreClient { StoreClient(store: store) }

    private func environment() throws -> PluginEnvironment {
        var pipeline = WritePipeline.standard(
            cache: ObjectCache(store: store, namesOnly: [.event]),
            services: try #require(ServiceAllocator(cidr: "10.9.0.0/28")), log: .silent)
        pipeline.plugins.validators.append(witness)
        var environment = PluginEnvironment()
        environment.pipeline = pipeline
        return environment
    }

    private func awaitRequests(_ expected: Set<String>) async throws {
        let deadline = MonotonicTime.now().advanced(milliseconds: 120_000)
        try await client.until {
            witness.seen.withLock { $0.isSuperset(of: expected) } || deadline < .now()
        }
        try #require(expected.subtracting(witness.seen.withLock { $0 }) == [])
    }

    @Test func eachControllerHasItsAccount() throws {
        var configuration = ControllerService.Configuration()
        configuration.rootCertificatePEM = "certificate"
        configuration.tokenKey = TokenKey()
        configuration.podRanges = PodRanges(try #require(IPNetwork("10.244.0.0/16")))
        configuration.servesLoadBalancers = true
        let all = ControllerService(store: store, configuration).allReconcilers
        for (component, kind, user) in Self.accounts {
            let names = all.filter { $0.component == component }
                .map { Self.shortName($0.attribution(for: kind).user) }
            #expect(Set(names).sorted().joined(separator: " ") == user, "\(component)")
        }
    }

    @Test func writesGoThroughTheirSubresources() async throws {
        var controllers = ControllerService.Configuration()
        controllers.environment = try environment()
        var scheduler = SchedulerService.Configuration()
        scheduler.environment = controllers.environment
        try await client.createNode("node-1")
        try await withThrowingTaskGroup(of: Void.self) { [controllers, scheduler] group in
            group.addTask { await ControllerService(store: store, controllers).run() }
            group.addTask { await SchedulerService(store: store, scheduler).run() }
            group.addTask { try? await client.runKubelet(node: "node-1") }
            try await client.until { try await client.get(.namespace, "default") != nil }
            try await createWorkloads()
            try await awaitRequests([
                "deployment-controller create replicasets",
                "deployment-controller update deployments/status",
                "replicaset-controller update replicasets/status",
                "horizontal-pod-autoscaler update deployments/scale",
                "horizontal-pod-autoscaler update horizontalpodautoscalers/status",
                "daemon-set-controller create pods",
                "daemon-set-controller update daemonsets/status",
                "statefulset-controller update statefulsets/status",
                "endpoint-controller create endpoints",
                "endpointslice-controller create endpointslices",
                "system:kube-scheduler update pods/binding",
            ])
            try await client.until {
                try await client.get(.deployment, "web")?.status["availableReplicas"] == 2
            }
            let web = try #require(try await client.get(.deployment, "web"))
            #expect(web.annotation("deployment.kubernetes.io/revision") == "1")
            #expect(web.generation == 2)
            try await client.delete(.deployment, "web")
            try await client.create(.namespace, ["metadata": ["name": "short"]])
            try await client.delete(.namespace, "short", in: "")
            try await awaitRequests([
                "generic-garbage-collector delete replicasets",
                "namespace-controller update namespaces/finalize",
            ])
            group.cancelAll()
        }
        let whole = ["deployments", "daemonsets", "statefulsets", "pods", "namespaces"]
        let seen = witness.seen.withLock { $0 }
        #expect(seen.filter { line in whole.contains { line.hasSuffix("update " + $0) } } == [])
    }

    private func createWorkloads() async throws {
        try await client.create(.deployment, Samples.deployment(replicas: 1))
        try await client.create(.statefulSet, Samples.deployment("db", replicas: 1))
        try await client.create(.daemonSet, Samples.daemonSet("agent"))
        let service: JSON = ["clusterIP": "None", "selector": ["app": "web"]]
        try await client.create(.service, ["metadata": ["name": "web"], "spec": service])
        let scaler: JSON = [
            "minReplicas": 2, "maxReplicas": 3,
            "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": "web"],
        ]
        try await client.create(
            .horizontalPodAutoscaler, ["metadata": ["name": "web"], "spec": scaler])
    }

    /// Fills the range of Service addresses in one plan.
    private struct Exposer: Reconciler {
        let component = "exposer"
        var startKeys: [ObjectReference] { [ObjectReference(.namespace, namespace: "", name: "a")] }

        func observe(
            _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
        ) {}

        func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
            var plan = Plan()
            for index in 0..<12 where context.view.object(.service, "a", "s\(index)") == nil {
                var json: JSON = ["spec": ["type": "NodePort", "ports": [["port": 80]]]]
                json["metadata"] = ["name": .string("s\(index)"), "namespace": "a"]
                plan.create(Object(kind: .service, json: json))
            }
            return plan
        }
    }

    @Test func aPluginsServicesGetDistinctAddressesUnderItsOwnName() async throws {
        try await client.create(.namespace, ["metadata": ["name": "a"]])
        var configuration = PluginHost.Configuration(plugin: "mine", kinds: [.service])
        configuration.environment = try environment()
        let host = Task { [configuration] in
            await PluginHost(store: store, configuration: configuration, seed: 1) { [Exposer()] }
                .run()
        }
        defer { host.cancel() }
        try await client.until { try await client.all(.service, in: "a").count == 12 }
        let services = try await client.all(.service, in: "a")
        let specs = services.map { CoreV1.Service($0).spec }
        #expect(Set(specs.map(\.clusterIP)).count { $0.hasPrefix("10.9.0.") } == 12)
        #expect(Set(specs.map { $0.ports[0].nodePort }).count { $0 >= 30000 } == 12)
        #expect(services[0].metadata["managedFields"]?[0]?["manager"] == "mine")
        #expect(witness.seen.withLock { $0 } == ["exposer create services"])
    }
}
