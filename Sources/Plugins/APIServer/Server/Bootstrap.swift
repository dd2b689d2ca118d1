import Admission
import Basics
import Documents
import Kinds
import Objects

/// The objects that every cluster has from the start.
struct Bootstrap: Sendable {
    let service: ResourceService
    let apiPort: Int
    let network: SystemNetwork?

    private static let namespaces = ["default", "kube-system", "kube-public", "kube-node-lease"]

    /// Makes what is missing; another server may be doing the same.
    func run() async throws(APIError) {
        for name in Self.namespaces {
            let labels: JSON = ["kubernetes.io/metadata.name": .string(name)]
            try await ensure(
                .namespace, namespace: "", name: name,
                ["metadata": ["name": .string(name), "labels": labels]])
        }
        try await ensureAPIService()
        await ensurePriorityClasses()
        guard let network else { return }
        try await NetworkBootstrap(bootstrap: self, network: network)
            .run(apiAddress: service.allocator.apiAddress)
    }

    /// Pods can use these without the objects, so a webhook or a full disk that refuses them does
    /// not hold up the start.
    private func ensurePriorityClasses() async {
        for (name, value) in SystemPriority.classes.sorted(by: { $0.key < $1.key }) {
            try? await ensure(
                .priorityClass, namespace: "", name: name,
                [
                    "metadata": ["name": .string(name)], "value": .integer(value),
                    "description": "Built in, for pods that the cluster or a node depends on.",
                ])
        }
    }

    func ensureAPIService() async throws(APIError) {
        try await ensure(
            .service, namespace: "default", name: "kubernetes",
            [
                "metadata": [
                    "name": "kubernetes",
                    "labels": ["component": "apiserver", "provider": "kubernetes"],
                ],
                "spec": [
                    "type": "ClusterIP", "clusterIP": .string(service.allocator.apiAddress),
                    "clusterIPs": [.string(service.allocator.apiAddress)],
                    "ipFamilies": ["IPv4"], "ipFamilyPolicy": "SingleStack",
                    "ports": [
                        [
                            "name": "https", "protocol": "TCP", "port": 443,
                            "targetPort": .integer(Int64(apiPort)),
                        ]
                    ],
                ],
            ])
    }

    func ensure(
        _ kind: ResourceKind, namespace: String, name: String, _ json: JSON
    ) async throws(APIError) {
        if try await service.read(kind, namespace: namespace, name: name) != nil { return }
        do {
            _ = try await service.create(kind, json, namespace: namespace, isDryRun: false)
        } catch {
            // Whoever was faster may be told by what it took, its address say.
            if error.reason == "AlreadyExists" { return }
            if try await service.read(kind, namespace: namespace, name: name) == nil { throw error }
        }
    }
}
