import Basics
import Documents
import Kinds
import Logging
import ObjectCache
import Objects
import Reconciling
import Store
import Views

/// Publishes this host's addresses in the Ingresses that it serves, and creates its IngressClass.
actor StatusWriter {
    typealias Address = NetworkingV1.IngressLoadBalancerIngress

    private enum Write: Equatable {
        case ingress(CachedObject, isServed: Bool)
        case ingressClass(isDefault: Bool)
    }

    private static let defaultAnnotation = "ingressclass.kubernetes.io/is-default-class"

    private static let writesPerTurn = 20

    private let store: any Store
    private let addresses: [Address]
    private let log: Logger
    /// By namespace, UIDs of the Ingresses that this process has served. Only their addresses are
    /// withdrawn, because another controller may publish the same address for its own.
    private var claimed: [String: Set<String>] = [:]
    /// By namespace, the served Ingresses whose status is known to be right.
    private var settled: [String: Set<CachedObject>] = [:]
    /// By namespace and name. The IngressClass has the empty namespace.
    private var pending: [String: [String: Write]] = [:]
    private var lastFailure = ""
    private var isHostReady: Bool = true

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

    /// Replaces the pending writes of these namespaces with those that they may need.
    func plan(_ results: [NamespaceRoutes]) {
        for routes in results {
            let name: String = routes.namespace
            let (wasClaimed, wasSettled) = (claimed[name] ?? [], settled[name] ?? [])
            (claimed[name], settled[name], pending[name]) = (nil, nil, nil)
            for entry in routes.entries
            where entry.isServed || wasClaimed.contains(entry.source.uid) {
                claimed[name, default: []].insert(entry.source.uid)
                if entry.isServed, wasSettled.contains(entry.source) {
                    settled[name, default: []].insert(entry.source)
                } else {
                    pending[name, default: [:]][entry.source.name] = .ingress(
                        entry.source, isServed: entry.isServed)
                }
            }
        }
    }

    /// While the host's Node is not ready, no status lists its addresses.
    func setHostReady(_ isReady: Bool) {
        guard isReady != isHostReady else { return }
        isHostReady = isReady
        for source in settled.values.joined() {
            pending[source.namespace, default: [:]][source.name] = .ingress(source, isServed: true)
        }
        settled = [:]
    }

    func planClass(among classes: [Object]) {
        let name: String = NamespaceObjects.className
        let hasDefault = classes.contains { $0.annotation(Self.defaultAnnotation) == "true" }
        pending[""] =
            classes.contains { $0.name == name }
            ? nil : [name: .ingressClass(isDefault: !hasDefault)]
    }

    /// Gives each namespace one turn. Returns whether another turn is due at once.
    ///
    /// A write that fails stays pending. One that conflicts is planned again with the newer view.
    func write() async -> Bool {
        var hasFailed = false
        for namespace in pending.keys.sorted() {
            var commits = 0
            for name in pending[namespace]?.keys.shuffled() ?? [] where commits < Self.writesPerTurn
            {
                guard !Task.isCancelled, let write = pending[namespace]?[name] else { continue }
                if let object = object(for: write) {
                    commits += 1
                    guard await commit(object) else {
                        hasFailed = true
                        continue
                    }
                }
                if pending[namespace]?[name] == write { pending[namespace]?[name] = nil }
            }
            if pending[namespace]?.isEmpty == true { pending[namespace] = nil }
        }
        return !hasFailed && !pending.isEmpty
    }

    /// Nil if there is nothing to change, which is then noted.
    private func object(for write: Write) -> Object? {
        switch write {
        case .ingressClass(let isDefault): return Self.makeClass(isDefault: isDefault)
        case .ingress(let source, let isServed):
            guard var object = source.transientObject else { return nil }
            var ingress = NetworkingV1.Ingress(object.json)
            let old = ingress.status.loadBalancer.ingress
            var new = old.filter { entry in
                !addresses.contains { $0.ip == entry.ip && $0.hostname == entry.hostname }
            }
            if isServed, isHostReady { new += addresses }
            guard Set(new.map(Self.summary)) != Set(old.map(Self.summary)) else {
                if isServed {
                    settled[source.namespace, default: []].insert(source)
                } else {
                    claimed[source.namespace]?.remove(source.uid)
                }
                return nil
            }
            ingress.status.loadBalancer.ingress = new
            object.json = ingress.json
            return object
        }
    }

    private func commit(_ object: Object) async -> Bool {
        let request = CommitRequest(
            guards: [.modRevision(key: object.key, equals: object.revision)],
            mutations: [.put(key: object.key, value: object.encodeStored(), lease: 0)])
        do {
            _ = try await store.commit(request)
            return true
        } catch {
            if error.message != lastFailure {
                log.warning("cannot write \(object.kind.kind) \(object.name): \(error.message)")
            }
            lastFailure = error.message
            return false
        }
    }

    private static func summary(_ address: Address) -> String {
        "\(address.ip) \(address.hostname) \(address.ports.map(\.port))"
    }

    private static func makeClass(isDefault: Bool) -> Object {
        var random = SystemRandomNumberGenerator()
        let type: JSON = ["kind": "IngressClass", "apiVersion": "networking.k8s.io/v1"]
        var new = NetworkingV1.IngressClass(type)
        new.metadata.name = NamespaceObjects.className
        new.metadata.uid = Names.uid(using: &random)
        new.metadata.generation = 1
        new.metadata.creationTimestamp = .now()
        if isDefault { new.metadata.annotations = [defaultAnnotation: "true"] }
        new.spec.controller = NamespaceObjects.controllerName
        return Object(kind: .ingressClass, json: new.json)
    }
}
