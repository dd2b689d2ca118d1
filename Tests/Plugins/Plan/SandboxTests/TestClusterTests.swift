import MartletTesting
import Testing

/// Keeps each Deployment's number of ready pods in a ConfigMap that the Deployment owns.
private struct Mirror: Reconciler {
    let component = "mirror"
    var isRestless = false

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let name = change.reference
        dirty.mark(ObjectReference(.deployment, namespace: name.namespace, name: name.name))
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let deployment = context.view[key] else { return plan }
        let ready = deployment.status["readyReplicas"]?.intValue ?? 0
        let data: JSON = ["ready": .string(isRestless ? context.now.rfc3339 : "\(ready)")]
        plan.requeue(afterMilliseconds: 1_000)
        if let old = context.view.object(.configMap, key.namespace, key.name) {
            var json = old.json
            json["data"] = data
            plan.update(old, to: json)
            return plan
        }
        let owners: JSON = [OwnerReference(controller: deployment).json]
        let json: JSON = [
            "metadata": ["name": .string(key.name), "ownerReferences": owners], "data": data,
        ]
        do { plan.create(try context.make(.configMap, json, namespace: key.namespace)) } catch {
            plan.fail(error.message)
        }
        return plan
    }
}

private let web = """
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 2
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: nginx}]}
    """

struct TestClusterTests {
    @Test func aPluginRunsBesideTheRealControllers() async throws {
        let cluster = try await TestCluster(nodes: 2)
        cluster.run(name: "mirror", watching: [.deployment, .configMap], Mirror())
        try await cluster.apply(web)
        try await cluster.settle()
        #expect(cluster.object(.configMap, "default", "web")?.json["data"] == ["ready": "2"])
        cluster.restartPlugins()
        try await cluster.apply(
            "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 3}}")
        try await cluster.settle()
        #expect(cluster.object(.configMap, "default", "web")?.json["data"] == ["ready": "3"])
        try await cluster.delete(try #require(cluster.object(.deployment, "default", "web")))
        try await cluster.settle()
        #expect(cluster.all(.pod).isEmpty && cluster.all(.configMap).isEmpty)
    }

    @Test func aRestlessPluginAndABadObjectAreReported() async throws {
        let cluster = try await TestCluster()
        cluster.run(name: "mirror", watching: [.deployment, .configMap], Mirror(isRestless: true))
        try await cluster.apply(web)
        var errors: [String] = []
        do { try await cluster.settle(withinSeconds: 30) } catch { errors.append("\(error)") }
        do { try await cluster.apply(web.replacing("replicas", with: "replica")) } catch {
            errors.append("\(error)")
        }
        #expect(errors.count == 2)
        #expect(errors.first?.hasSuffix("/registry/configmaps/default/web") == true)
        #expect(errors.last?.contains("spec.replica") == true)
    }

    @Test func podsLeaveALostNodeTheSameWayEachTime() async throws {
        var results: [[JSON]] = []
        for _ in 0..<2 {
            let cluster = try await TestCluster(nodes: 2)
            try await cluster.apply(web)
            try await cluster.settle()
            try cluster.setNode("node-1", running: false)
            await cluster.advance(seconds: 400)
            let pods = cluster.all(.pod).filter { !$0.isBeingDeleted }
            #expect(pods.map { $0.spec["nodeName"] } == ["node-2", "node-2"])
            results.append(cluster.all(.pod).map(\.json))
        }
        #expect(results[0] == results[1])
    }

    @Test func customResourcesAreCollectedWithTheirNamespace() async throws {
        let cluster = try await TestCluster(nodes: 0)
        try await cluster.apply(
            """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: kites.sandbox.example.com}
            spec:
              group: sandbox.example.com
              scope: Namespaced
              names: {kind: Kite, plural: kites}
              versions:
                - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: sky}}
            ---
            {apiVersion: sandbox.example.com/v1, kind: Kite, metadata: {name: red, namespace: sky}}
            """)
        let kite = try #require(Kinds.find(apiVersion: "sandbox.example.com/v1", kind: "Kite"))
        #expect(cluster.all(kite).map(\.name) == ["red"])
        try await cluster.delete(try #require(cluster.object(.namespace, "", "sky")))
        try await cluster.settle()
        #expect(cluster.all(kite).isEmpty && cluster.object(.namespace, "", "sky") == nil)
    }
}
