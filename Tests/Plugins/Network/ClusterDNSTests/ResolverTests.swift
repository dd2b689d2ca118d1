import Basics
import ClusterDNS
import Documents
import PluginParameters
import Testing
import Views

private let suffix = ".default.svc.cluster.local"

private func query(_ name: String, _ type: RecordType = .a) throws -> DNSMessage {
    var message = DNSMessage()
    message.id = 77
    message.questions = [DNSRecord(try #require(DNSName(name)), type)]
    return message
}

extension Resolver {
    fileprivate init(cacheBytes: Int = 1 << 20) throws {
        let zone = ClusterZone(
            serverAddress: IPAddress(v4: 1), ranges: [try #require(IPNetwork("10.96.0.0/16"))])
        self.init(zone: zone, replyCacheBytes: cacheBytes)
    }

    fileprivate mutating func put(_ name: String, _ spec: JSON, endpoints: Int = 0) {
        let service: JSON = [
            "metadata": ["namespace": "default", "name": .string(name)], "spec": spec,
        ]
        let all: [JSON] = (0..<endpoints).map { ["addresses": [.string("10.244.1.\($0)")]] }
        let slice = DiscoveryV1.EndpointSlice(["endpoints": .array(all)])
        replace(
            service: name, with: ServiceRecords(CoreV1.Service(service), slices: [slice]).records)
    }

    /// Nil if the query is forwarded and there is no `upstream` answer to continue with.
    fileprivate mutating func ask(
        _ query: DNSMessage, isTCP: Bool = false, now: UInt64 = 0, upstream: DNSMessage? = nil
    ) throws -> DNSMessage? {
        let step = finish(Request(try #require(query.wire), isTCP: isTCP, now: now), upstream)
        guard case .reply(let bytes) = step else { return nil }
        return DNSMessage(wire: bytes)
    }

    fileprivate mutating func finish(_ request: Request, _ upstream: DNSMessage?) -> Step {
        let step = respond(to: request)
        guard case .forward(let query) = step, let upstream else { return step }
        return resume(request, query: query, response: upstream)
    }
}

struct ResolverTests {
    func upstreamAnswer(ttl: UInt32) throws -> DNSMessage {
        var message = DNSMessage()
        let name = try #require(DNSName("out.test"))
        message.answers = [DNSRecord(name, .a, ttl: ttl, data: [192, 0, 2, 1])]
        return message
    }

    @Test func aLocalClusterKnowsTheNamesOfItsMachine() throws {
        let machine = MachineNames(machine: IPAddress(v4: 7), ingress: IPAddress(v4: 8))
        var resolver = Resolver(
            zone: ClusterZone(serverAddress: IPAddress(v4: 1), ranges: [], machine: machine))
        resolver.replace(
            hostsFile: """
                127.0.0.1 localhost Shop.test a.localhost # comment.test
                ::1 localhost ip6-localhost shop.test
                0.0.0.9\tnas a.default.svc.cluster.local host.martlet.internal bad..name
                0.0.0.0 ads.test
                """)
        func last(_ name: String, _ type: RecordType = .a) throws -> [UInt8]? {
            try resolver.ask(query(name, type))?.answers.compactMap(\.data.last)
        }
        let names = ["host.martlet.internal", "shop.test", "a.localhost", "B.c.LOCALHOST", "nas"]
        #expect(try names.map { try last($0) } == [[7], [7], [8], [8], [9]])
        #expect(try last("a.localhost", .aaaa) == [] && last("a" + suffix) == [])
        for name in ["localhost", "comment.test", "ads.test"] { #expect(try last(name) == nil) }
        resolver.replace(hostsFile: "")
        #expect(try last("nas") == nil)
        var joined = try Resolver()
        #expect(try joined.ask(query("a.localhost")) == nil)
    }

    @Test func theUsersNamesAndRewritesAreAnswered() throws {
        var resolver = try Resolver()
        resolver.put("web", ["clusterIP": "10.96.1.1"])
        let custom = CustomNames([
            "Corefile": """
            .:53 {
                errors # comment
                hosts /etc/coredns/NodeHosts {
                    192.0.2.5 NAS.test
                    fallthrough
                }
                forward . /etc/resolv.conf
                log
            }
            """,
            "NodeHosts": "192.0.2.6 node",
            "a.override": """
            rewrite name shop.test web\(suffix)
            rewrite name suffix .old.test \(suffix) answer auto
            rewrite stop {
                name regex ^(.*)[.]x[.]test[.]$ {1}\(suffix)
                answer name a b
            }
            rewrite name alias.test out.test
            rewrite type A AAAA
            """,
            "b.server": "zone.test:53 {\n rewrite name substring other nas\n}", "c.server": "{",
        ])
        #expect(
            custom.problems.map { $0.prefix(10) } == ["Corefile: ", "a.override", "c.server: "])
        #expect(try resolver.ask(query("shop.test")) == nil)
        resolver.replace(custom: [custom])
        let names = ["nas.test": 5, "node": 6, "Shop.test": 1, "web.old.test": 1, "web.x.test": 1]
        for (name, last) in names {
            let answers = try #require(try resolver.ask(query(name))).answers
            #expect(answers.map { "\($0.name)\($0.data[3])" } == ["\(name).\(last)"])
        }
        let alias = try resolver.ask(query("alias.test"), upstream: upstreamAnswer(ttl: 9))
        #expect(alias?.answers.map(\.name.description) == ["alias.test."])
        #expect(try resolver.ask(query("other.test")) == nil)
        resolver.replace(custom: [])
        #expect(try resolver.ask(query("nas.test")) == nil)
    }

    @Test func aHostsEntryHidesAService() throws {
        var resolver = try Resolver()
        resolver.put("web", ["clusterIP": "10.96.1.1"])
        resolver.replace(custom: [CustomNames(["a.override": "hosts {\n192.0.2.5 web\(suffix)\n}"])]
        )
        #expect(try resolver.ask(query("web\(suffix)"))?.answers.map(\.data) == [[192, 0, 2, 5]])
        resolver.replace(custom: [])
        #expect(try resolver.ask(query("web\(suffix)"))?.answers.map(\.data) == [[10, 96, 1, 1]])
    }

    @Test func anyTextIsReadWithoutATrap() {
        let words = [
            "{", "}", "\n", "hosts", "rewrite", "name", "regex", "(", "\"", "#", "::1", "a",
        ]
        for seed in 0..<UInt64(300) {
            var random = SeededRandom(seed: seed)
            let text = (0..<12).map { _ in words[random.below(words.count)] }.joined(separator: " ")
            let problems = CustomNames(["a.override": text]).problems
            #expect(problems.allSatisfy { $0.hasPrefix("a.override: ") }, "seed \(seed)")
        }
    }

    @Test func missingTypesDifferFromMissingNames() throws {
        var resolver = try Resolver()
        resolver.put(
            "web", ["clusterIP": "10.96.1.1", "ports": [["name": "a", "protocol": "TCP"]]])
        let names = [
            "web" + suffix, "_tcp.web" + suffix, "default.svc.cluster.local",
            "1.1.96.10.in-addr.arpa",
        ]
        for status: DNSMessage.Status in [.success, .nameError] {
            for name in names {
                let reply = try resolver.ask(query(name, .aaaa))
                #expect(reply?.status == status, "\(name)")
                #expect(reply?.answers == [] && reply?.authorities.map(\.type) == [.soa])
            }
            resolver.replace(service: "web", with: [])
        }
        #expect(try resolver.ask(query("notcluster.local")) == nil)
    }

    @Test func `A ready pod has a reverse name in each Service, its hostname first`() throws {
        var resolver = try Resolver()
        func put(_ name: String, _ clusterIP: JSON, _ endpoint: JSON) {
            let service: JSON = [
                "metadata": ["namespace": "default", "name": .string(name)],
                "spec": ["clusterIP": clusterIP],
            ]
            var endpoint = endpoint
            endpoint["addresses"] = ["10.96.7.7"]
            let slice = DiscoveryV1.EndpointSlice(["endpoints": [endpoint]])
            let records = ServiceRecords(CoreV1.Service(service), slices: [slice]).records
            resolver.replace(service: name, with: records)
        }
        func names() throws -> [Bytes]? {
            try resolver.ask(query("7.7.96.10.in-addr.arpa", .ptr))?.answers.map(\.data)
        }
        let pod: JSON = ["kind": "Pod"]
        put("manual", "10.96.1.1", [:])
        put("unready", "10.96.1.2", ["targetRef": pod, "conditions": ["ready": false]])
        #expect(try names() == [])
        put("web", "10.96.1.3", ["targetRef": pod])
        put("peers", "None", ["targetRef": pod, "hostname": "db-0"])
        let expected = ["db-0.peers", "10-96-7-7.web"].compactMap { DNSName($0 + suffix)?.wire }
        #expect(try names() == expected)
    }

    @Test func aliasesAreFollowedAndLoopsFail() throws {
        var resolver = try Resolver()
        resolver.put("a", ["type": "ExternalName", "externalName": .string("b" + suffix)])
        resolver.put("b", ["type": "ExternalName", "externalName": "out.test."])
        let question = try query("a" + suffix)
        let alone = try resolver.ask(question, upstream: DNSMessage(status: .serverFailure))
        #expect(alone?.answers.map(\.type) == [.cname, .cname])
        let whole = try resolver.ask(question, upstream: upstreamAnswer(ttl: 9))
        #expect(whole?.answers.map(\.type) == [.cname, .cname, .a])
        resolver.put("b", ["type": "ExternalName", "externalName": .string("a" + suffix)])
        #expect(try resolver.ask(question)?.status == .serverFailure)
    }

    @Test(arguments: [(0, 0), (10, 10), (UInt32.max, 30)] as [(UInt32, UInt64)])
    func upstreamAnswersExpire(ttl: UInt32, lifetime: UInt64) throws {
        var resolver = try Resolver()
        let first = try resolver.ask(query("out.test"), upstream: upstreamAnswer(ttl: ttl))
        #expect(first?.answers.count == 1)
        if lifetime > 0 {
            #expect(
                try resolver.ask(query("OUT.test"), now: lifetime - 1)?.answers.map(\.ttl) == [1])
        }
        #expect(try resolver.ask(query("OUT.test"), now: lifetime) == nil)
    }

    @Test func largeAnswersAreTruncatedToTheOfferedSize() throws {
        var resolver = try Resolver()
        resolver.put("all", ["clusterIP": "None"], endpoints: 60)
        var question = try query("all" + suffix)
        let short = try #require(try resolver.ask(question))
        #expect(short.flags.contains(.truncated) && !short.answers.isEmpty)
        #expect(try #require(short.wire).count <= 512)
        #expect(try resolver.ask(question, isTCP: true)?.answers.count == 60)
        question.edns = DNSMessage.EDNS()
        #expect(try resolver.ask(question)?.answers.count == 60)
    }

    @Test func unsupportedRequestsAreRejected() throws {
        var resolver = try Resolver()
        var question = try query("cluster.local", .axfr)
        #expect(try resolver.ask(question)?.status == .refused)
        question.edns = DNSMessage.EDNS()
        question.edns?.version = 1
        #expect(try resolver.ask(question)?.status == .badVersion)
        question.questions += question.questions
        #expect(try resolver.ask(question)?.status == .formatError)
        question.flags = DNSMessage.Flags(rawValue: 5 << 11)
        #expect(try resolver.ask(question)?.status == .notImplemented)
        question.flags = .response
        #expect(resolver.respond(to: Resolver.Request(try #require(question.wire))) == .ignore)
    }

    @Test(arguments: [4096, 1 << 20])
    func cachedRepliesEqualPlainOnes(cacheBytes: Int) throws {
        var random = SeededRandom(seed: 5)
        var (cached, plain) = (try Resolver(cacheBytes: cacheBytes), try Resolver(cacheBytes: 0))
        let names = ["a" + suffix, "A" + suffix, "b" + suffix, "out.test"]
        let specs: [JSON] = [
            [:], ["clusterIP": "None"], ["clusterIP": "None"], ["clusterIP": "10.96.0.9"],
            ["type": "ExternalName", "externalName": "out.test"],
        ]
        let upstream = try upstreamAnswer(ttl: 3)
        for step in 0..<2000 {
            if random.chance(1, in: 60) {
                let (name, spec) = (["a", "b"][random.below(2)], specs[random.below(specs.count)])
                let count = [0, 2, 3, 40][random.below(4)]
                cached.put(name, spec, endpoints: count)
                plain.put(name, spec, endpoints: count)
            }
            var message = try query(names[random.below(4)], random.chance(1, in: 6) ? .srv : .a)
            message.id = UInt16(step)
            if random.chance(1, in: 3) { message.edns = DNSMessage.EDNS() }
            var bytes = try #require(message.wire)
            if random.chance(1, in: 5) {
                bytes[random.below(bytes.count)] = UInt8(random.below(256))
            }
            if random.chance(1, in: 20) { bytes.removeLast(random.below(bytes.count + 1)) }
            let request = Resolver.Request(
                bytes, isTCP: random.chance(1, in: 9), now: UInt64(step / 25),
                rotation: UInt16(random.below(99)))
            let expected = plain.finish(request, upstream)
            #expect(cached.finish(request, upstream) == expected)
            if case .reply(let reply) = expected { #expect(DNSMessage(wire: reply) != nil) }
        }
    }

    @Test func upstreamAddressesAreParsed() {
        let file = "#nameserver 192.0.2.9\nnameserver\t192.0.2.1\r\nnameserver ::1\nnameserver x"
        let all = DNSUpstream.ofHost { _ in file }
        #expect(all.map(\.description) == ["192.0.2.1:53", "[::1]:53"])
        #expect(all.compactMap { DNSUpstream($0.description) } == all)
        for text in ["", "host:53", "192.0.2.1:0", "192.0.2.1:65536", "[:1"] {
            #expect(DNSUpstream(text) == nil)
        }
    }
}
