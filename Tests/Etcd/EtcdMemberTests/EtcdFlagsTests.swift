import Basics
import EtcdMember
import Foundation
import HTTP
import Housekeeping
import Testing

@Suite struct EtcdFlagsTests {
    private func parse(
        _ arguments: String, _ environment: [String: String] = [:]
    ) throws -> (EtcdFlags, EtcdOptions) {
        let flags = try EtcdFlags(
            arguments: arguments.split(separator: " ").map(String.init), environment: environment)
        return (flags, try EtcdOptions(flags))
    }

    private func failure(_ arguments: String, _ environment: [String: String] = [:]) -> String {
        do {
            _ = try parse(arguments, environment)
            return "no failure"
        } catch {
            return "\(error)"
        }
    }

    @Test func defaultsAreEtcds() throws {
        let (flags, options) = try parse("")
        #expect(flags.remarks == [])
        #expect(options.name == "default")
        #expect(options.dataDirectory == "default.etcd")
        #expect(options.listenClients.map(\.text) == ["http://localhost:2379"])
        #expect(options.listenPeer.address == "127.0.0.1")
        #expect(options.members.map(\.name) == ["default"])
        #expect(options.quotaBytes == 0)
        #expect(options.requestBytesMax == 1_572_864)
        #expect(options.transactionOperationsMax == 128)
        #expect(options.concurrentStreamsMax == .max)
        #expect(options.compaction == nil)
        #expect(!options.isExisting)
    }

    @Test(arguments: [
        "--name=m --data-dir=/d", "-name m -data-dir /d", "--name m --data-dir /d",
        "-name=m --data-dir=/d",
    ]) func everySpellingOfGo(arguments: String) throws {
        let (_, options) = try parse(
            arguments + " --initial-cluster m=http://127.0.0.1:1,n=http://127.0.0.1:2")
        #expect(options.name == "m")
        #expect(options.dataDirectory == "/d")
        #expect(options.members.map(\.name) == ["m", "n"])
    }

    @Test func aFlagGoesBeforeItsVariable() throws {
        let (flags, options) = try parse(
            "--heartbeat-interval 20",
            [
                "ETCD_HEARTBEAT_INTERVAL": "40", "ETCD_ELECTION_TIMEOUT": "700", "ETCD_ODD": "1",
                "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME": "1m", "ETCDCTL_API": "3", "PATH": "/",
                "ETCD_QUOTA_BACKEND_BYTES": "8589934592", "ETCD_ENABLE_PPROF": "true",
                "ETCD_MAX_CONCURRENT_STREAMS": "5000", "ETCD_MAX_TXN_OPS": "10000",
            ])
        #expect(options.heartbeatMilliseconds == 20)
        #expect(options.electionMilliseconds == 700)
        #expect(options.quotaBytes == 8_589_934_592)
        #expect(options.concurrentStreamsMax == 5000)
        #expect(options.transactionOperationsMax == 10_000)
        #expect(options.corruptCheckMilliseconds == 60_000)
        #expect(
            flags.remarks == [
                "ETCD_HEARTBEAT_INTERVAL is ignored: --heartbeat-interval is given",
                "ETCD_ODD is no variable of etcd: ignored",
                "ETCD_ENABLE_PPROF is ignored: use perf",
            ])
    }

    @Test(arguments: [
        ("--name", "--name needs a value"), ("stray", "'stray' is not a valid flag"),
        ("--nobody 1", "--nobody is no flag of martlet server or of etcd"),
        ("--quota-backend-bytes x", "--quota-backend-bytes: x is not a number"),
        ("--max-concurrent-streams -1", "-1 is not within 0 and 4294967295"),
        ("--listen-client-urls 127.0.0.1:1", "127.0.0.1:1 is not http://HOST:PORT"),
        ("--listen-client-urls http://127.0.0.1", "http://127.0.0.1 is not http://HOST:PORT"),
        ("--listen-peer-urls http://localhost:0", "http://localhost:0 is not http://HOST:PORT"),
        ("--initial-cluster default=http://localhost:0", "localhost:0 is not NAME=URL"),
        ("--listen-client-urls http://a:70000", "http://a:70000 is not http://HOST:PORT"),
        ("--listen-client-urls http://10.0.0.1:1", "plaintext beyond loopback"),
        ("--listen-client-http-urls http://10.0.0.1:1", "plaintext beyond loopback"),
        ("--listen-peer-urls http://127.0.0.1:1,https://127.0.0.1:2", "mixes http and https"),
        ("--listen-peer-urls=", "needs a URL"),
        ("--listen-peer-urls http://127.0.0.1:1,http://0.0.0.0:2", "pass --allow-plaintext"),
        ("--listen-client-http-urls http://127.0.0.1:2379", "is also in --listen-client-urls"),
        ("--initial-cluster default", "default is not NAME=URL"),
        (
            "--initial-cluster default=http://127.0.0.1:1,default=http://127.0.0.1:2",
            "default has more than one URL"
        ),
        ("--initial-cluster a=http://127.0.0.1:1", "couldn't find local name \"default\""),
        (
            "--initial-cluster default=http://127.0.0.1:1,b=https://127.0.0.1:2",
            "mixes http and https"
        ),
        (
            "--initial-cluster default=http://127.0.0.1:1 --initial-advertise-peer-urls"
                + " http://127.0.0.1:2", "but --initial-advertise-peer-urls is http://127.0.0.1:2"
        ),
        ("--initial-cluster-state old", "old is neither new nor existing"),
        ("--heartbeat-interval 0", "0 ms is not within 1 and 50000"),
        ("--heartbeat-interval 100 --election-timeout 400", "at least as 5 times"),
        ("--auto-compaction-retention soon", "soon is not a time"),
        ("--auto-compaction-mode never", "never is neither periodic nor revision"),
        ("--auto-compaction-mode revision --auto-compaction-retention 1h", "not a number"),
        ("--unsafe-no-fsync", "--unsafe-no-fsync is not supported"),
        ("--tls-min-version TLS1.1", "TLS1.1 is neither TLS1.2 nor TLS1.3"),
        ("--tls-min-version TLS1.3 --tls-max-version TLS1.2", "is above --tls-max-version"),
        ("--cipher-suites TLS_NONE", "TLS_NONE is not a cipher suite"),
        ("--listen-peer-urls unix://localhost:1", "peers need http or https"),
        ("--listen-client-urls http://localhost:1,https://localhost:1", "both http and https"),
        ("--config-file /nowhere", "--config-file /nowhere"),
        ("--auth-token paper", "paper is neither simple nor jwt"),
        ("--auth-token jwt", "jwt needs sign-method"),
        ("--auth-token jwt,sign-method=ES256", "jwt needs priv-key or pub-key"),
        ("--auth-token jwt,sign-method=ES256,priv-key=k,ttl=soon", "ttl=soon is not a time"),
        ("--auth-token jwt,secret=1", "secret is none of sign-method"),
        ("--auth-token-ttl -1", "-1 s is no time to live"),
        ("--max-txn-ops 131073", "--max-txn-ops: 131073 is not within 1 and 131072"),
        ("--max-txn-ops 0", "--max-txn-ops: 0 is not within 1 and 131072"),
        (
            "--max-request-bytes 33554433",
            "--max-request-bytes: 33554433 is not within 1 and 33554432"
        ), ("--wal-dir /w", "--wal-dir is not supported"),
    ]) func whatIsWrongIsSaid(arguments: String, words: String) {
        #expect(failure(arguments).contains(words), "\(failure(arguments))")
    }

    @Test(arguments: [(10_000, 10_485_760), (131_072, 33_554_432), (1, 1)])
    func clientsMayBeAllowedMore(operations: Int, bytes: Int) throws {
        let (flags, options) = try parse(
            "--max-txn-ops \(operations) --max-request-bytes=\(bytes)")
        #expect(flags.remarks == [])
        #expect(options.requestBytesMax == bytes)
        #expect(options.transactionOperationsMax == operations)
    }

    @Test(arguments: [(60, nil), (100, 1000), (500, 2500)] as [(Int, UInt64?)])
    func aHeartbeatAloneBringsItsTimeout(heartbeat: Int, election: UInt64?) throws {
        #expect(try parse("--heartbeat-interval=\(heartbeat)").1.electionMilliseconds == election)
    }

    @Test func fractionsOfASecondAndZeroAreTaken() throws {
        let options = try parse(
            "--watch-progress-notify-interval=500ms --corrupt-check-time=1.5s"
                + " --auto-compaction-retention=500ms --auth-token-ttl=0"
        ).1
        #expect(options.progressMilliseconds == 500 && options.corruptCheckMilliseconds == 1500)
        #expect(options.compaction?.mode == .periodic(seconds: 1))
        #expect(options.tokens == .simple(lifeSeconds: 300))
        let off = try parse(
            "--watch-progress-notify-interval=0s --corrupt-check-time=0m"
                + " --auto-compaction-retention=0h"
        ).1
        #expect(off.progressMilliseconds == nil && off.corruptCheckMilliseconds == 0)
        #expect(off.compaction == nil)
    }

    @Test func emptyValuesAreUnsetAndListsAreTrimmed() throws {
        var variables = Dictionary(uniqueKeysWithValues: EtcdFlag.all.map { ($0.variable, "") })
        variables["ETCD_LISTEN_CLIENT_URLS"] = "http://127.0.0.1:1, http://127.0.0.1:2 "
        let options = try parse("--data-dir=", variables).1
        #expect(options.dataDirectory == "default.etcd")
        #expect(options.listenClients.map(\.port) == [1, 2])
    }

    @Test func tokens() throws {
        #expect(try parse("").1.tokens == .simple(lifeSeconds: 300))
        #expect(try parse("--auth-token-ttl 7").1.tokens == .simple(lifeSeconds: 7))
        let text = "--auth-token jwt,sign-method=ES256,priv-key=/k,pub-key=/p,ttl=1m30s"
        guard case .jwt(let jwt) = try parse(text).1.tokens else {
            Issue.record("no jwt")
            return
        }
        #expect(jwt.method == "ES256")
        #expect(jwt.privateKeyFile == "/k")
        #expect(jwt.publicKeyFile == "/p")
        #expect(jwt.lifeSeconds == 90)
    }

    @Test(arguments: [
        "--initial-cluster other=http://127.0.0.1:1 --initial-advertise-peer-urls http://h:7",
        "--initial-cluster default=http://127.0.0.1:1 --initial-advertise-peer-urls http://h:7",
        "--initial-cluster nonsense,default=http://h:7,other=http://127.0.0.1:1",
    ]) func laterStartsSayNothingOfOthers(arguments: String) throws {
        let flags = try EtcdFlags(
            arguments: arguments.split(separator: " ").map(String.init), environment: [:])
        let members = try EtcdOptions(flags, isFirstStart: false).members
        #expect(members.map(\.peerURL.text) == ["http://h:7"])
    }

    @Test func tlsPolicy() throws {
        let chacha = "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"
        let policy = try parse("--cipher-suites \(chacha),TLS_RSA_WITH_RC4_128_SHA").1.tlsPolicy
        #expect(policy.cipherSuites == [chacha + "_SHA256"])
        #expect(policy.versions.lowerBound == .tls12)
        // No suite of TLS 1.2 is allowed, which must not mean all of them.
        for flag in ["--cipher-suites TLS_AES_128_GCM_SHA256", "--tls-min-version TLS1.3"] {
            #expect(try parse(flag).1.tlsPolicy.versions.lowerBound == .tls13)
        }
    }

    @Test func unixSockets() throws {
        let urls = try parse("--listen-client-urls unix://localhost:1,unixs:///run/e.sock")
            .1.listenClients
        #expect(urls.map(\.socketPath) == ["localhost:1", "/run/e.sock"])
        #expect(urls.map(\.isSecure) == [false, true])
    }

    @Test func aFileTakesThePlaceOfFlags() throws {
        let path = "/tmp/martlet-etcd-config-\(UUID().uuidString).yml"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try """
        name: 'm'
        wal-dir:
        proxy: off
        quota-backend-bytes: 4096
        experimental-corrupt-check-time: 60000000000
        log-outputs: [stderr]
        client-transport-security:
          cert-file: c.crt
          client-cert-auth: true
          auto-tls: false
        peer-transport-security:
          cert-file: p.crt
          allowed-cn: []
        odd: 1
        """.write(toFile: path, atomically: false, encoding: .utf8)
        let (flags, options) = try parse("--config-file \(path) --name other")
        #expect(options.name == "m" && options.quotaBytes == 4096)
        #expect(options.corruptCheckMilliseconds == 60_000)
        #expect(flags.values["cert-file"] == "c.crt" && flags.values["peer-cert-file"] == "p.crt")
        #expect(try flags.isOn("client-cert-auth"))
        #expect(flags.remarks.contains("--name is ignored: --config-file is given"))
        #expect(flags.remarks.contains("\(path): odd is no setting of etcd: ignored"))
    }

    @Test(arguments: [
        ("client-transport-securty: {client-cert-auth: true}", "client-transport-securty is no"),
        ("client-transport-security: {client-cert-aut: true}", "client-cert-aut is no"),
        ("peer-transport-security: {peer-client-cert-auth: true}", "peer-client-cert-auth is no"),
        ("host-whitelist: store.example", "Host header"),
    ])
    func aGuardThatWouldBeIgnoredIsRefused(text: String, cause: String) throws {
        let path = "/tmp/martlet-etcd-config-\(UUID().uuidString).yml"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try text.write(toFile: path, atomically: false, encoding: .utf8)
        #expect(failure("--config-file \(path)").contains(cause))
    }

    @Test func `Plaintext has an opt-in, which metrics do not need`() throws {
        #expect(try parse("--listen-metrics-urls http://0.0.0.0:1").1.listenMetrics.count == 1)
        let peers = "--listen-peer-urls http://localhost:1,http://127.0.0.1:1,http://[fd00::1]:1"
        let options = try parse(peers, ["ETCD_ALLOW_PLAINTEXT": "true"]).1
        #expect(options.listenPeers.map(\.address) == ["127.0.0.1", "fd00::1"])
        #expect(failure(peers + " --allow-plaintext=false").contains("beyond loopback"))
    }

    @Test func whatIsSoAnywayIsTaken() throws {
        let (flags, _) = try parse(
            "--unsafe-no-fsync=false --wal-dir= --proxy off --force-new-cluster=false")
        #expect(flags.remarks == [])
    }

    @Test func everyFlagHasItsVariableAndStandsOnce() {
        let names = EtcdFlag.all.map(\.name)
        #expect(Set(names).count == names.count)
        #expect(EtcdFlag.named("initial-cluster")?.variable == "ETCD_INITIAL_CLUSTER")
        #expect(EtcdFlag.named("experimental-corrupt-check-time")?.name == "corrupt-check-time")
        for flag in EtcdFlag.all { #expect(!flag.note.isEmpty, "\(flag.name)") }
    }

    @Test func thePageIsTheTable() throws {
        let root = URL(filePath: #filePath).deletingLastPathComponent()
            .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        let path = root.appending(path: "docs/etcd-flags.md")
        let page = try String(contentsOf: path, encoding: .utf8)
        #expect(
            page == EtcdFlagPage.text, "martlet server --describe-etcd-flags > docs/etcd-flags.md")
    }
}

@Suite struct AutoCompactionTests {
    private let start = MonotonicTime(nanoseconds: 1)

    @Test(
        arguments: [
            ("1", 3600), ("30m", 1800), ("1h30m", 5400), ("45s", 45), ("100h", 360_000),
        ] as [(String, UInt64)]) func timesAreEtcds(text: String, seconds: UInt64) throws
    {
        let flags = try EtcdFlags(
            arguments: ["--auto-compaction-retention", text], environment: [:])
        #expect(try AutoCompaction(flags)?.mode == .periodic(seconds: seconds))
    }

    @Test func historyOfTheTimeIsKept() {
        var compaction = AutoCompaction(.periodic(seconds: 100))
        var told: [Int64] = []
        // Revision n is that of second n.
        for second in stride(from: UInt64(0), through: 300, by: 10) {
            let target = compaction.next(
                revision: Int64(second), isLeader: true,
                now: start.advanced(milliseconds: second * 1000))
            if let target {
                #expect(target == Int64(second) - 100)
                told.append(target)
            }
        }
        #expect(told == Array(stride(from: 10, through: 200, by: 10)))
    }

    @Test func aFollowerCountsAndDoesNotCompact() {
        var compaction = AutoCompaction(.periodic(seconds: 10))
        for second in UInt64(0)...19 {
            let now = start.advanced(milliseconds: second * 1000)
            let target = compaction.next(revision: Int64(second), isLeader: false, now: now)
            #expect(target == nil)
        }
        let now = start.advanced(milliseconds: 20_000)
        let target = compaction.next(revision: 20, isLeader: true, now: now)
        #expect(target == 10)
    }

    @Test func revisionsAreKept() {
        var compaction = AutoCompaction(.revisions(1000))
        let steps: [(Int64, Int64?)] = [(900, nil), (1500, 500), (1500, nil), (1501, 501)]
        for (revision, wanted) in steps {
            let target = compaction.next(revision: revision, isLeader: true, now: start)
            #expect(target == wanted, "at revision \(revision)")
        }
    }

    @Test func aStandStillIsNotCompactedAgain() {
        var compaction = AutoCompaction(.periodic(seconds: 10))
        var told = 0
        for second in UInt64(0)...100 {
            let now = start.advanced(milliseconds: second * 1000)
            if compaction.next(revision: 7, isLeader: true, now: now) != nil { told += 1 }
        }
        #expect(told == 1)
    }
}
