import Configuration
import Credentials
import Documents
import Host
import HostFiles
import HostPlan
import IngressRoutes
import Reconciling
import Supervisor
import Views

/// Performs the steps of a `HostPlan` on a cluster.
struct PlanExecutor {
    let wanted: HostSpecification
    let machine: Machine
    let notify: Notify

    /// Blocking.
    func perform(_ step: HostPlan.Step) throws { try machine.perform(step) { try work(step) } }

    private func work(_ step: HostPlan.Step) throws {
        let directory: DataDirectory = wanted.directory
        switch step {
        case .writeLayout(let layout): try directory.write(layout)
        case .writeSettings(let file): try directory.updateSettings { $0 = file }
        case .issueCertificates:
            try directory.issueCertificates()
        case .deleteNode(let node):
            try withAPI { _ = try await $0.call("DELETE", "/api/v1/nodes/" + node) }
        case .deletePods(let node): try withAPI { try await Self.deletePods(on: node, $0) }
        case .forgetNode(let node):
            let remaining: [String] = try directory.updateLayout { layout in
                layout.departingNodes.removeAll { $0 == node }
            }.nodes
            let storage: String = directory.nodePath(node) + "/storage"
            if try !Files.entriesIfPresent(storage).allSatisfy({ $0.hasPrefix(".") }) {
                let all = ClusterLayout.nodeNames(count: ClusterShape.agentsMax, keeping: remaining)
                notify(
                    .note(
                        "\(node) is removed; its volumes wait in \(storage) for its return;"
                            + " --nodes \(all.prefix { $0 != node }.count + 1) brings it back"))
            }
        case .makeStandardClass: try withAPI(Self.makeStandardClass)
        case .makeIngressClass(let name): try withAPI { try await Self.makeIngressClass(name, $0) }
        case .removeLabels(let node, let keys):
            try patchLabels(of: node, keys.map { ($0, JSON.null) })
        case .setLabels(let node, let labels):
            try patchLabels(of: node, labels.map { ($0.key, JSON.string($0.value)) })
        case .saveFlags:
            if let labels = wanted.local?.labels, !labels.isEmpty {
                try directory.updateLayout { $0.kindLabels = labels }
            }
            try directory.updateSettings { $0.settings = wanted.remembered }
        }
    }

    private func withAPI(_ work: @escaping Machine.Work) throws {
        try machine.withAPI(wanted.directory, work)
    }

    private func patchLabels(of node: String, _ values: [(String, JSON)]) throws {
        var labels: JSON = [:]
        for (key, value) in values { labels[key] = value }
        let patch: JSON = ["metadata": ["labels": labels]]
        try withAPI { api in
            _ = try await api.call(
                "PATCH", "/api/v1/nodes/" + node, type: "application/merge-patch+json", body: patch)
        }
    }

    /// Their containers have ended, and no agent is left to confirm that.
    private static func deletePods(on node: String, _ api: any ClusterAPI) async throws {
        let query: String = "pods?fieldSelector=spec.nodeName%3D" + node
        let pods: [JSON] = try await api.call("GET", "/api/v1/" + query)?["items"]?.elements ?? []
        for namespace in Set(pods.map { CoreV1.Pod($0).metadata.namespace }).sorted() {
            _ = try await api.call(
                "DELETE", "/api/v1/namespaces/\(namespace)/\(query)&gracePeriodSeconds=0")
        }
    }

    private static func makeStandardClass(_ api: any ClusterAPI) async throws {
        let path: String = "/apis/storage.k8s.io/v1/storageclasses"
        guard try await api.call("GET", path + "/standard") == nil else { return }
        var new = StorageV1.StorageClass([
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
        ])
        new.metadata.name = "standard"
        new.provisioner = VolumeRules.localProvisioner
        new.volumeBindingMode = "WaitForFirstConsumer"
        _ = try await api.call("POST", path, body: new.json)
    }

    private static func makeIngressClass(_ name: String, _ api: any ClusterAPI) async throws {
        let path: String = "/apis/networking.k8s.io/v1/ingressclasses"
        if let old: JSON = try await api.call("GET", path + "/" + name) {
            let controller: String = NetworkingV1.IngressClass(old).spec.controller
            if controller == NamespaceObjects.controllerName { return }
            throw HostError("it belongs to \(controller); delete it, and start again")
        }
        var new = NetworkingV1.IngressClass([
            "apiVersion": "networking.k8s.io/v1", "kind": "IngressClass",
        ])
        new.metadata.name = name
        new.spec.controller = NamespaceObjects.controllerName
        _ = try await api.call("POST", path, body: new.json)
    }
}

extension ClusterAPI {
    fileprivate func call(_ method: String, _ target: String, body: JSON? = nil) async throws
        -> JSON?
    {
        try await call(method, target, type: "application/json", body: body)
    }
}
