import Basics
import Documents
import Kinds
import Logging
import Objects
import Reconciling
import Store
import Views

/// Publishes this host's addresses in the Ingresses that it serves, and creates its IngressClass.
actor StatusWriter {
    typealias Address = NetworkingV1.IngressLoadBalancerIngress
    private static let defaultAnnotation = "ingressclass.kubernetes.io/is-default-class"

    private let store: any Store
    private let addresses: [Address]
    private let log: Logger
    /// UIDs of the Ingresses that this process has served. Only their addresses are withdrawn,
    /// because another controller may publish the same address for its own.
    private var claimed: Set<String> = []
    private var pending: [ObjectReference: Object] = [:]
    private var lastFailure = ""

    init(
        store: any Store, hosts: [String], ports: [Int], log: Logger
    ) {
        self.store = store
        self.log = log
        addresses = hosts.map { host in
            var address = Address()
            if IPAddress(host) == nil { address.hostname = host } else { address.ip = host }
            address.ports = ports.map { number in
                var port = NetworkingV1.IngressPortStatus()
                port.port = Int64(number)
                port.protocol = "TCP"
                return port
            }
            return address
        }
    }

    /// Replaces the pending writes with those that this view needs.
    func plan(_ view: ClusterView, served: [Object]) {
        let wanted = Set(served.map(\.uid))
        let relevant = claimed.union(wanted)
        claimed = wanted
        pending = [:]
        for var object in view.all(.ingress) where relevant.contains(object.uid) {
            var ingress = NetworkingV1.Ingress(object.json)
            let old = ingress.status.loadBalancer.ingress
            var new = old.filter { entry in
                !addresses.contains { $0.ip == entry.ip && $0.hostname == entry.hostname }
            }
            if wanted.contains(object.uid) { new += addresses }
            guard Set(new.map(Self.summary)) != Set(old.map(Self.summary)) else { continue }
            ingress.status.loadBalancer.ingress = new
            object.json = ingress.json
            claimed.insert(object.uid)
            pending[ObjectReference(object)] = object
        }
        guard view.object(.ingressClass, "", RoutePlan.className) == nil else { return }
        let hasDefault = view.all(.ingressClass).contains {
            $0.annotation(Self.defaultAnnotation) == "true"
        }
        let object = Self.makeClass(isDefault: !hasDefault)
        pending[ObjectReference(object)] = object
    }

    /// A write that fails stays pending. One that conflicts is planned again with the newer view.
    func write() async {
        for reference in pending.keys.sorted() {
            guard !Task.isCancelled, let object = pending[reference] else { continue }
            let request = CommitRequest(
                guards: [.modRevision(key: object.key, equals: object.revision)],
                mutations: [.put(key: object.key, value: object.encodeStored(), lease: 0)])
            do {
                _ = try await store.commit(request)
                if pending[reference] == object { pending[reference] = nil }
            } catch {
                if error.message != lastFailure {
                    log.warning("cannot write \(object.kind.kind) \(object.name): \(error.message)")
                }
                lastFailure = error.message
            }
        }
    }

    private static func summary(_ address: Address) -> String {
        "\(address.ip) \(address.hostname) \(address.ports.map(\.port))"
    }

    private static func makeClass(isDefault: Bool) -> Object {
        var random = SystemRandomNumberGenerator()
        let type: JSON = ["kind": "IngressClass", "apiVersion": "networking.k8s.io/v1"]
        var new = NetworkingV1.IngressClass(type)
        new.metadata.name = RoutePlan.className
        new.metadata.uid = Names.uid(using: &random)
        new.metadata.generation = 1
        new.metadata.creationTimestamp = .now()
        if isDefault { new.metadata.annotations = [defaultAnnotation: "true"] }
        new.spec.controller = RoutePlan.controllerName
        return Object(kind: .ingressClass, json: new.json)
    }
}
