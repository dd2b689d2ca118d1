import Basics
import Documents
import ServiceProxy
import Testing

/// What a table holds after some scripts. Like the kernel, it objects to a missing object.
private struct TableModel: Equatable {
    var objects: [String: [String]] = [:]

    mutating func run(_ script: [String]) {
        for line in script {
            let words = line.split(separator: " ").map(String.init)
            guard words[1] != "table" else { continue }
            let key = words[4...].prefix { $0 != ":" && $0 != "}" }.joined(separator: " ")
            let name = words[1] == "element" ? key : words[4]
            let creates = words[0] == "add" && words[1] != "rule"
            #expect((objects[name] == nil) == creates, "\(line)")
            switch words[0] {
            case "add": objects[name, default: []] += words[1] == "chain" ? [] : [line]
            case "flush": objects[name] = []
            default: objects[name] = nil
            }
        }
    }
}

struct RouteTableTests {
    let samples: Samples

    init() throws { samples = try Samples() }

    @Test func incrementalUpdatesEqualAFullRewrite() {
        var random = SeededRandom(seed: 1)
        let script = NftablesScript(table: "t", host: samples.host)
        var (table, model) = (RouteTable(), TableModel())
        var current: [String: [ServiceRoute]] = [:]
        for _ in 0..<60 {
            var updates: [String: [ServiceRoute]] = [:]
            for _ in 0...random.below(2) {
                let name = "web-\(random.below(3))"
                let spec: JSON = [
                    "clusterIP": .string(
                        random.chance(1, in: 4) ? "None" : "10.96.1.\(random.below(4))"),
                    "externalIPs": [.string("10.96.1.\(random.below(4))")],
                    "sessionAffinity": random.chance(1, in: 3) ? "ClientIP" : "None",
                ]
                let endpoints = (0..<random.below(3)).map { _ in
                    samples.endpoint(node: 1, 2 + random.below(4))
                }
                updates[name] = samples.compile(name: name, spec, endpoints).routes
            }
            let (old, new) = table.update(updates)
            model.run(script.update(from: old, to: new))
            current.merge(updates) { $1 }
            var (freshTable, fresh) = (RouteTable(), TableModel())
            _ = freshTable.update(current)
            fresh.run(script.update(from: RouteSet(), to: freshTable.all))
            #expect(model == fresh)
        }
    }

    @Test func anExternalIPCannotTakeAClusterIP() {
        var table = RouteTable()
        let spec: JSON = ["clusterIP": "10.96.1.2", "externalIPs": ["10.96.1.1"]]
        _ = table.update(["a": samples.compile(name: "a", spec, []).routes])
        let routes = samples.compile([:], []).routes
        let change = table.update(["web": routes])
        #expect(change.new.frontends.values.map(\.name) == ["default/web/tcp/80"])
        #expect(table.update(["web": routes]).new == RouteSet())
    }

    @Test func `A flow stays with a terminating pod while that serves`() {
        var table = RouteTable()
        let spec: JSON = ["ports": [["name": "dns", "protocol": "UDP", "port": 53]]]
        let flow =
            "udp  17 29 src=10.244.2.2 dst=10.96.1.1 sport=4000 dport=53"
            + " src=10.244.1.2 dst=10.244.2.2 sport=5353 dport=4000 mark=0 use=1"
        for serves in [true, false] {
            let ending: JSON = ["ready": false, "terminating": true, "serving": .bool(serves)]
            let endpoints = [samples.endpoint(node: 1, 2, ending), samples.endpoint(node: 1, 3)]
            let routes = samples.compile(spec, endpoints).routes
            #expect(routes.map(\.action.text) == ["10.244.1.3:5353"])
            let change = table.update(["web": routes])
            var flows = StaleFlows()
            flows.note(old: change.old, new: change.new)
            #expect(flows.deletions(in: flow).isEmpty == serves)
        }
    }

    @Test func onlyFlowsWithoutACurrentBackendAreStale() {
        var (table, flows) = (RouteTable(), StaleFlows())
        let spec: JSON = ["ports": [["name": "dns", "protocol": "UDP", "port": 53]]]
        let change = table.update([
            "web": samples.compile(spec, [samples.endpoint(node: 1, 2)]).routes
        ])
        flows.note(old: change.old, new: change.new)
        let pairs = [
            ("10.96.1.1", "10.244.1.2"), ("10.96.1.1", "10.244.1.3"), ("10.96.1.1", "10.96.1.1"),
            ("10.96.1.9", "10.244.1.4"),
        ]
        let lines: [String] = pairs.map {
            "udp  17 29 src=10.244.2.2 dst=\($0) sport=4000 dport=53 [UNREPLIED]"
                + " src=\($1) dst=10.244.2.2 sport=5353 dport=4000 mark=0 use=1"
        }
        let stale = flows.deletions(in: lines.joined(separator: "\n")).map { $0[8] }
        #expect(stale.sorted() == ["10.244.1.3", "10.96.1.1"])
    }
}
