// Only the library is imported, as in a user's plugin.
import MartletPlugin
import Testing

struct ServiceLookupTests {
    @Test func aPluginFindsTheSlicesOfAService() {
        let slices = [("shop", "web"), ("shop", "db"), ("other", "web")].map { namespace, service in
            let metadata: JSON = [
                "namespace": .string(namespace), "name": .string(service + "-1"),
                "labels": ["kubernetes.io/service-name": .string(service)],
            ]
            return Object(kind: .endpointSlice, json: ["metadata": metadata])
        }
        var view = ClusterView(kinds: [.endpointSlice])
        _ = view.reset(to: slices, revision: 1)
        let web = ObjectReference(.service, namespace: "shop", name: "web")
        #expect(view.endpointSlices(of: web).map(\.name) == ["web-1"])
        #expect(Change(old: nil, new: slices[0]).services == [web])
    }
}
