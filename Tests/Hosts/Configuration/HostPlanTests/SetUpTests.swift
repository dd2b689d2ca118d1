import Basics
import Configuration
import Host
import HostFiles
import HostPlan
import PluginParameters
import Testing

private let address = IPAddress(v4: 192 << 24 | 2 << 8 | 1)

private func host(_ role: HostRole) -> HostSettings {
    HostSettings(HostIdentity(name: "a", role: role, address: address))
}

private func cluster(
    _ shape: ClusterShape = ClusterShape(), joined: HostSettings? = nil,
    runtime: RuntimeSettings.Kind? = .process
) -> StoredHost {
    var (stored, random) = (StoredHost(empty: DataDirectory("/cluster")), SeededRandom(seed: 1))
    (stored.layoutFile, stored.hasLayout) = (.present(.new(shape, random: &random)), true)
    var file = HostFile()
    (file.network, file.member) = (NetworkSettings(), joined)
    file.runtime = runtime.map { RuntimeSettings(kind: $0) }
    (stored.hostFile, stored.isJoined) = (.present(file), joined != nil)
    return stored
}

struct JoinedPlanTests {
    @Test func theWayFollowsFromTheFlagsAndTheDirectory() throws {
        let (empty, joined) = (
            StoredHost(empty: DataDirectory("/new")), cluster(joined: host(.agent))
        )
        let server = try #require(ServerAddress(url: "https://192.0.2.2"))
        var options = HostOptions(role: .agent)
        #expect(try JoinedPlan(options, empty).way == .found)
        options.server = server
        #expect(
            try [empty, joined].map { try JoinedPlan(options, $0).way } == [.join(server), .resume])
        options.rejoins = true
        #expect(
            try [empty, joined].map { try JoinedPlan(options, $0).way } == [.join(server), .rejoin])
    }

    @Test func aHostKeepsItsNameRoleAndStorePort() throws {
        let edits: [(inout HostOptions) -> Void] = [
            { $0.name = "b" }, { $0.role = .agent }, { $0.storePort = 3379 },
            { $0.isWitness = true },
        ]
        for edit in edits {
            var options = HostOptions(role: .server)
            edit(&options)
            let plan = try JoinedPlan(options, cluster(joined: host(.server)))
            #expect(throws: HostError.self) {
                try plan.settings(hostName: "c", address: address)
            }
        }
        var options = HostOptions(role: .agent)
        options.rejoins = true
        let changed = try JoinedPlan(options, cluster(joined: host(.server)))
            .settings(hostName: "c", address: address)
        #expect(changed.identity.role == .agent && changed.identity.name == "a")
    }

    @Test func onePortHasOneUse() throws {
        var network = NetworkOptions()
        #expect(
            try NeededPort.joined(host(.server), network, hasReplica: true).map(\.number) == [
                6443, 2379, 2380,
            ])
        network.ingressPort = 2380
        #expect(throws: HostError.self) {
            try NeededPort.joined(host(.server), network, hasReplica: true)
        }
        #expect(
            try NeededPort.joined(host(.agent), network, hasReplica: true).map(\.number) == [2380])
    }
}

struct LocalPlanTests {
    private let plain = HostSpecification(
        directory: DataDirectory("/cluster"), local: LocalOptions())

    @Test func theRangeHasRoomForTheHighestNode() throws {
        var shape = ClusterShape(nodeCount: 2)
        shape.keptNodes = ["node-1", "node-7"]
        var asked: [Int] = []
        _ = try LocalPlan(plain, cluster(shape))
            .network(over: cluster(shape), runtime: .process) {
                asked.append($0)
                return NetworkSettings()
            }
        #expect(asked == [7])
    }

    @Test func theFirstNodeGetsContainerdAndAnExistingRuntimeStays() throws {
        func asked(_ stored: StoredHost, nodes: Int?) throws -> RuntimeSettings.Kind? {
            var wanted = plain
            wanted.local?.nodes = nodes
            return try LocalPlan(wanted, stored).runtime(over: stored).kind
        }
        let (new, empty) = (StoredHost(empty: plain.directory), ClusterShape(nodeCount: 0))
        #expect(try asked(new, nodes: nil) == .containerd && asked(new, nodes: 0) == nil)
        #expect(try asked(cluster(empty, runtime: nil), nodes: 1) == .containerd)
        #expect(try asked(cluster(), nodes: 2) == nil)
    }

    @Test func onlyContainerdWithoutRootIsIsolatedUnasked() throws {
        for kind in RuntimeSettings.Kind.allCases {
            let stored = cluster(runtime: kind)
            let plan = try LocalPlan(plain, stored)
            #expect(try !plan.needsIsolation(stored, isRoot: true))
            #expect(try plan.needsIsolation(stored, isRoot: false) == (kind == .containerd))
        }
    }

    @Test func onceTheServersHaveAnsweredNoNodeIsTakenAway() throws {
        let after = cluster(ClusterShape(nodeCount: 3), runtime: .containerd)
        func steps(hasServed: Bool, hasPods: Bool = false) throws -> [HostPlan.Step] {
            try HostPlan.undoing(from: cluster(), to: after, hasServed: hasServed, hasPods: hasPods)
                .chains
                .flatMap { $0 }
        }
        let runtime = HostPlan.Step.writeSettings(try cluster().file)
        #expect(try steps(hasServed: false) == [.writeLayout(cluster().layout), runtime])
        #expect(try steps(hasServed: true) == [runtime])
        #expect(try steps(hasServed: true, hasPods: true) == [])
    }
}

struct NodeRestartTests {
    @Test func eachChangeRestartsOnceAndServersThatDisagreeDoNotCauseALoop() {
        var settings = host(.agent)
        var restart = NodeRestart(running: settings)
        let start = MonotonicTime.now()
        func isDue(after seconds: UInt64) -> Bool {
            restart.reason(given: settings, now: start.advanced(milliseconds: seconds * 1_000))
                != nil
        }
        #expect(!isDue(after: 0))
        settings.disabled = ["ingress"]
        #expect(isDue(after: 1) && !isDue(after: 2))
        settings.disabled = []
        #expect(!isDue(after: 3) && isDue(after: 301))
        settings.podNetwork = .direct
        #expect(isDue(after: 302) && !isDue(after: 303))
    }
}
