import Basics
import Configuration
import HostFiles
import Testing

/// Resolves a command line such as `up store-only plugin=/p`.
private func resolve(
    _ line: String, config: [GivenFlag] = [], stored: StoredHost = directory(),
    repeats: Bool = false
) throws -> HostConfiguration {
    let words = line.split(separator: " ")
    let flags = words.dropFirst().map { GivenFlag(written: "--" + $0) }
    let command = try #require(HostCommandName(rawValue: String(words[0])))
    var asked = FlagSources(command, commandLine: flags, workingDirectory: "/")
    asked.config = .init(config)
    if repeats { asked.remembered = try stored.remembered }
    var facts = HostFacts()
    facts.runsJoinedHost = !flags.names.isDisjoint(with: ["server", "cluster-init"])
    return try HostConfiguration.resolve(asked, stored: stored, facts: facts)
}

/// An empty data directory, or with flags that of a store which last ran with them.
private func directory(last: [GivenFlag]? = nil) -> StoredHost {
    var stored = StoredHost(empty: DataDirectory("/cluster"))
    guard let last else { return stored }
    var (shape, random) = (ClusterShape(), SeededRandom(seed: 1))
    (shape.isStoreOnly, shape.nodeCount) = (true, 0)
    (stored.layoutFile, stored.hasLayout) = (.present(.new(shape, random: &random)), true)
    var file = HostFile()
    file.settings = RememberedFlags(flags: last)
    stored.hostFile = .present(file)
    return stored
}

struct IdleSettingTests {
    @Test(arguments: [
        "network plugin=/p", "up store-only nodes=2", "up store-only runtime=process",
        "up store-only secrets-encryption", "up store-only service-cidr=10.1.0.0/16",
        "up store-only kubelet-arg=max-pods=1", "up store-only volume-trash-retention=1h",
        "up runtime=simulated ingress-port=81", "up runtime=simulated offline-start=all",
        "up store-endpoints=http://a:1 archive", "up store-endpoints=http://a:1 read-leases",
        "up store-compaction-interval=1m", "up snapshot-dir=/d", "up audit-log-maxsize=1",
        "server anonymous-auth=false", "server replica=1 ingress-port=81",
        "server store-endpoints=http://a:1 service-cidr=10.1.0.0/16",
        "agent server=a audit-log-path=/f", "agent server=a plugin=/p",
        "agent node=n dns-upstream=192.0.2.1", "network proxy-mode=iptables",
        "up store-endpoints=http://a:1 store-cacert=/f",
    ])
    func theLastFlagIsRefused(line: String) throws {
        let idle = try resolve(line).idleSettings
        let flag = try #require(line.split(separator: " ").last)
        #expect(idle.map(\.name) == [GivenFlag(written: "--" + flag).name])
        #expect(idle.allSatisfy { $0.isRefused })
    }

    @Test(arguments: [
        "up store-only nodes=0 history-retention=1h archive snapshot-dir=/d backup-every=1h",
        "up runtime=simulated plugin=/p volume-trash-retention=1h", "server witness read-leases",
        "start store-only plugin=/p", "server plugin=/p",
        "server server=a store-compaction-interval=1m", "server history-retention=1h archive",
        "server cluster-init plugin=/p kubelet-arg=max-pods=1 ingress-port=81 proxy-mode=ipvs",
        "agent server=a history-retention=1h ingress-port=81", "network ingress-port=81",
    ])
    func everyFlagHasAnEffect(line: String) throws {
        #expect(try resolve(line).idleSettings == [])
    }

    @Test(arguments: ["server server=a witness plugin=/p", "up disable=ingress ingress-port=81"])
    func flagsThatHostsShareAreOnlyNamed(line: String) throws {
        #expect(try resolve(line).idleSettings.map(\.isRefused) == [false])
    }

    @Test func aStoreNeedsNoFlagToBeOne() throws {
        let store = directory(last: [])
        #expect(
            try resolve("up audit-log-path=/p", stored: store).idleSettings.map(\.isRefused) == [
                true
            ])
        #expect(try resolve("up audit-log-path=/p no-store-only", stored: store).idleSettings == [])
        let restoring = try resolve("up restore=/f audit-log-path=/p")
        #expect(restoring.idleSettings == [])
        #expect(restoring.specification.local?.settingForKubernetes == "audit-log-path")
    }

    @Test func whatTheLastStartHadStillStarts() throws {
        let store = directory(last: ["--store-only", "--audit-log-path=/p", "--config=/c"])
        func refusals(_ line: String, config: [GivenFlag] = []) throws -> [Bool] {
            try resolve(line, config: config, stored: store, repeats: line == "start")
                .idleSettings.map(\.isRefused)
        }
        #expect(try refusals("start") == [false])
        #expect(try refusals("up store-only audit-log-path=/p") == [false])
        #expect(try refusals("up store-only audit-log-path=/other") == [true])
        #expect(try refusals("up config=/c", config: ["--secrets-encryption"]) == [false])
        #expect(try refusals("up config=/new", config: ["--secrets-encryption"]) == [true])
    }

    /// A new row of the table must say what it needs, or be listed here.
    @Test func onlyTheseSettingsNeedNothing() {
        let names = Set(SettingTable.all.filter(\.parts.isEmpty).map(\.name))
        let expected = """
            name forget data-dir config log-level log-format disable replicas hosts store-port
            api-port store-only no-store-only plaintext kind-label kind-mount cluster-init server
            token token-file rejoin node-name node-ip replica node describe-etcd-flags
            store-endpoints
            """
        #expect(names == Set(expected.split(whereSeparator: \.isWhitespace).map(String.init)))
    }

    @Test func aDashIsNoPath() {
        #expect(throws: FlagError.self) { try resolve("up backup-dir=-") }
    }
}
