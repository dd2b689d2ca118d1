import Basics
import Documents
import Kinds
import Objects
import Testing

@Suite struct RegistryTests {
    @Test func kindsComeAndGoAtRunTime() throws {
        let registry = KindRegistry([])
        for kind in Kinds.builtIn { try registry.register(versions: [kind]) }
        let widget = ResourceKind(
            group: "example.com", version: "v1", kind: "Widget", plural: "widgets",
            storagePath: "example.com/widgets"
        ) { rules in
            rules.validate = { $0["colour"].require() }
        }
        let key = widget.key(namespace: "a", name: "b")
        let generation = registry.generation
        try registry.register(versions: [widget])
        #expect(registry.generation > generation)
        #expect(registry.parse(key: key)?.kind == widget)
        #expect(registry.find(apiVersion: "example.com/v1", kind: "Widget") == widget)
        #expect(
            Strategy.validate(widget, ["metadata": ["name": "b", "namespace": "a"]]).map(\.field)
                == ["colour"])
        registry.unregister(widget)
        #expect(registry.parse(key: key) == nil)
    }

    @Test func keyPrefixesMayNotOverlap() {
        let rival = ResourceKind(group: "example.com", version: "v1", kind: "S", plural: "services")
        #expect(throws: KindRegistry.Conflict.self) {
            try KindRegistry(Kinds.builtIn).register(versions: [rival])
        }
    }

    @Test func namesAndNamespaces() throws {
        #expect(
            try create(.event, "metadata: {name: 'system:thing.17a'}").path("metadata", "name")
                == "system:thing.17a")
        #expect(
            try create(.namespace, "metadata: {namespace: default}").path("metadata", "namespace")
                == nil)
        for kind in Kinds.all {
            #expect(
                try rejectedFields { try create(kind, "metadata: {name: a/b}") }.contains(
                    "metadata.name"))
        }
    }

    @Test func selectorsAreBounded() throws {
        let most = Array(repeating: "a=b", count: SelectorLimits.requirementsMax).joined(
            separator: ",")
        #expect(try LabelSelector(parsing: most).matches(labels: ["a": "b"]))
        for text in [most + ",a=b", "a=b" + String(repeating: " ", count: SelectorLimits.bytesMax)]
        {
            #expect(throws: SelectorError.self) { try LabelSelector(parsing: text) }
            #expect(throws: SelectorError.self) { try FieldSelector(parsing: text) }
        }
    }

    @Test func selectorsReadTheStoredForm() throws {
        let stored = ResourceKind.eventV1Events.toStorage(["regarding": ["name": "web"]])
        #expect(
            try FieldSelector(parsing: "regarding.name=web").checked(for: .eventV1Events).matches(
                object: stored))
        let idle = try FieldSelector(parsing: "status.successful=0").checked(for: .job)
        #expect(idle.matches(object: [:]))
        #expect(!idle.matches(object: ["status": ["succeeded": 1]]))
    }

    @Test func autoscalersSurviveVersionOne() throws {
        let stored = try create(
            .horizontalPodAutoscaler,
            """
            spec:
              scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
              maxReplicas: 3
              behavior: {}
              metrics:
              - type: Object
                object:
                  describedObject: {kind: Service, name: web}
                  metric: {name: hits}
                  target: {type: AverageValue, averageValue: 5}
              - type: Resource
                resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}
            """)
        let served = ResourceKind.horizontalPodAutoscalerV1.fromStorage(stored)
        #expect(served.path("spec", "targetCPUUtilizationPercentage") == 60)
        let back = ResourceKind.horizontalPodAutoscalerV1.toStorage(served)
        #expect(back["spec"] == stored["spec"])
        #expect(back["metadata"] == stored["metadata"])
    }
}
