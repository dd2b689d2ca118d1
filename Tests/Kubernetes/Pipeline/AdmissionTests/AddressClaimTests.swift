import AddressRecords
import Basics
import Documents
import GatewayKinds
import Kinds
import NodeGate
import ObjectCache
import Objects
import Pipeline
import Store
import TestSupport
import Testing

/// Two Ready hosts, and a Service that has kept an address which the pool has lost.
private struct Hosts {
    static let address = IPAddress(v4: 0xc000_0264)

    let f: Fixture

    static func run(hasPool: Bool = true, _ body: (Hosts) async throws -> Void) async throws {
        try await Fixture.run { f in
            let hosts = Hosts(f: f)
            try await f.create(.namespace, AddressPool.namespace)
            for name in ["n1", "n2"] {
                try await hosts.store(
                    try await f.create(.node, name),
                    "metadata: {annotations: {martlet.io/subnets: 192.0.2.0/24}},"
                        + " status: {conditions: [{type: Ready, status: 'True'}]}")
            }
            var service = try await f.create(
                .service, "web", "spec: {type: LoadBalancer, ports: [{port: 80}]}")
            service.json = ServiceAddress.recording(
                [ServiceAddress(address, announcedBy: "n1")], in: service, now: .now())
            try await hosts.store(service, "")
            if hasPool {
                try await f.create(
                    .configMap, AddressPool.name,
                    "metadata: {namespace: kube-system}, data: {ranges: 192.0.2.101}")
            }
            try await body(hosts)
        }
    }

    func gate(_ host: String) -> GatedStore { GatedStore(f.pipeline, for: .network(host: host)) }

    func store(_ object: Object, _ patch: String) async throws {
        let new = Object(
            kind: object.kind, json: MergePatch.apply(try yaml("{\(patch)}"), to: object.json))
        try await attach(new.key, new.encodeStored(), to: 0)
        try await f.pipeline.cache.synchronize([object.kind], .current)
    }

    func attach(_ key: Bytes, _ value: Bytes = [], to session: Int64) async throws {
        _ = try await f.store.commit(
            CommitRequest(mutations: [.put(key: key, value: value, lease: session)]))
    }

    func session(seconds: Int64 = 10) async throws -> Int64 {
        try await gate("n1").leaseGrant(id: 0, ttlSeconds: seconds).id
    }

    func claims(_ lease: AddressLease, on given: Int64? = nil, through other: GatedStore? = nil)
        async throws -> Bool
    {
        let object = lease.object(uid: "u", now: .now())
        let id = if let given { given } else { try await session() }
        let request = CommitRequest(
            mutations: [.put(key: object.key, value: object.encodeStored(), lease: id)])
        return try await allows { try await (other ?? gate(lease.holder)).commit(request) }
    }

    func renews(_ host: String, _ session: Int64) async throws -> Bool {
        try await allows { try await gate(host).leaseKeepAlive(id: session) }
    }

    func allows(_ call: () async throws -> some Any) async throws -> Bool {
        do { _ = try await call() } catch let error as StoreError
            where error.code == .permissionDenied
        {
            return false
        }
        return true
    }
}

@Suite(.timeLimit(.minutes(2)))
struct AddressClaimTests {
    private func lease(_ host: String, answeredBy: String? = nil, handsOver: Bool = false)
        -> AddressLease
    {
        AddressLease(
            .pool, Hosts.address, holder: host, answeredBy: answeredBy, handsOver: handsOver)
    }

    @Test func `Without a pool a host can read, claim and renew nothing`() async throws {
        try await Hosts.run(hasPool: false) { hosts throws in
            #expect(try await !hosts.claims(lease("n1")))
            #expect(try await !hosts.renews("n1", hosts.session()))
            let gate = hosts.gate("n1")
            for range in [AddressLease.Scope.pool.range, GatewayAPI.tcpRoute.prefix()] {
                await #expect(throws: StoreError.permissionDenied) {
                    try await gate.range(RangeRequest(range))
                }
                await #expect(throws: StoreError.permissionDenied) {
                    try await gate.watch(WatchRequest(range, startRevision: 1)).next()
                }
            }
        }
    }

    @Test func `A host claims a Service's address in its own name, on its own short lease`()
        async throws
    {
        try await Hosts.run { hosts in
            let agent = GatedStore(hosts.f.pipeline, for: .agent(node: "n1"))
            for gate in [agent, hosts.gate("n2")] {
                #expect(try await !hosts.claims(lease("n1"), through: gate))
            }
            let unused = AddressLease(.pool, IPAddress(v4: 0xc000_0265), holder: "n1")
            for other in [unused, AddressLease(.api, Hosts.address, holder: "n1"), lease("n3")] {
                #expect(try await !hosts.claims(other))
            }
            #expect(try await !hosts.claims(lease("n1"), on: 0))
            let foreign = try await hosts.session()
            try await hosts.attach([1], to: foreign)
            for session in [foreign, try await hosts.session(seconds: 86_400)] {
                #expect(try await !hosts.claims(lease("n1"), on: session))
                #expect(try await !hosts.renews("n1", session))
            }
            let own = try await hosts.session()
            #expect(try await hosts.renews("n1", own))
            #expect(try await hosts.claims(lease("n1", handsOver: true), on: own))
            let listed = try await hosts.gate("n2").range(
                RangeRequest(AddressLease.Scope.pool.range))
            #expect(listed.keyValues.map(\.lease) == [own])
            let event = try await hosts.f.create(.secret, "any").encodeStored()
            try await hosts.attach(
                ResourceKind.event.key(namespace: "ns", name: "any"), event, to: own)
            #expect(try await hosts.renews("n1", own))
            #expect(try await !hosts.renews("n2", own))
            #expect(try await !hosts.claims(lease("n2"), on: own))
            #expect(try await !hosts.allows { try await agent.leaseKeepAlive(id: own) })
        }
    }

    @Test func `A holder is displaced only if it asks for that or announces nothing`() async throws
    {
        try await Hosts.run { hosts in
            let steps: [(AddressLease, Bool)] = [
                (lease("n2", answeredBy: "m"), true), (lease("n1"), true), (lease("n2"), false),
                (lease("n1", handsOver: true), true), (lease("n2", handsOver: true), false),
                (lease("n2", answeredBy: "m"), false), (lease("n2"), true),
            ]
            for (lease, isAllowed) in steps { #expect(try await hosts.claims(lease) == isAllowed) }
            let key = AddressLease.Scope.pool.key(of: Hosts.address)
            for host in ["n1", "n2"] {
                let isDeleted = try await hosts.allows {
                    try await hosts.gate(host).commit(CommitRequest(mutations: [.delete(key: key)]))
                }
                #expect(isDeleted == (host == "n2"))
            }
        }
    }

    @Test(
        arguments: [
            ("n1", "status: {conditions: [{type: Ready, status: Unknown}]}"),
            ("n1", "metadata: {annotations: {martlet.io/subnets: 198.51.100.0/24}}"),
            (
                "n1",
                "metadata: {labels: {node.kubernetes.io/exclude-from-external-load-balancers: x}}"
            ),
            ("web", "spec: {externalTrafficPolicy: Local}"), ("web", "status: {conditions: []}"),
        ])
    func `A host that can no longer serve neither renews nor claims`(name: String, patch: String)
        async throws
    {
        try await Hosts.run { hosts in
            let own = try await hosts.session()
            #expect(try await hosts.claims(lease("n1"), on: own))
            try await hosts.store(hosts.f.get(name == "web" ? .service : .node, name), patch)
            #expect(try await !hosts.renews("n1", own))
            #expect(try await !hosts.claims(lease("n1")))
        }
    }

    @Test func `Under a local policy only the host of an endpoint claims`() async throws {
        try await Hosts.run { hosts in
            try await hosts.store(
                hosts.f.get(.service, "web"), "spec: {externalTrafficPolicy: Local}")
            try await hosts.f.create(
                .endpointSlice, "web",
                "metadata: {labels: {kubernetes.io/service-name: web}}, addressType: IPv4,"
                    + " endpoints: [{addresses: [10.244.1.2], nodeName: n1}]")
            #expect(try await !hosts.claims(lease("n2")))
            #expect(try await hosts.claims(lease("n1")))
        }
    }
}
