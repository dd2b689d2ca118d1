import ArgumentParser
import Basics
import Configuration
import Credentials
import EtcdMember
import Glibc
import Host
import HostFiles
import Launcher
import Logging
import Replica
import Server
import ServerOptions
import Supervisor

/// `martlet server`: a host that is a server, one server process of a data directory, or a store
/// member that etcd's flags describe.
struct ServerCommand: HostCommand {
    static let configuration = CommandConfiguration(
        commandName: "server", abstract: "Run one server of a cluster.",
        discussion: """
            --cluster-init starts a cluster of several hosts, and --server joins one. Such a \
            server is also a node. On a host that has joined, `martlet server` alone starts it.

            With --replica, this runs one server of a local cluster by hand. With \
            --store-endpoints, it runs a control plane on an external etcd. Otherwise it runs a \
            store member configured by etcd's flags and ETCD_ variables (docs/etcd-flags.md).
            """)

    static let name: HostCommandName = .server

    @OptionGroup var flags: DeclaredFlags<ServerCommand, First>

    /// etcd's flags.
    @Argument(parsing: .allUnrecognized, help: .hidden)
    var otherWords: [String] = []

    func run(_ configuration: HostConfiguration) async throws {
        let host: HostSpecification = configuration.specification
        if configuration.flags.names.contains("describe-etcd-flags") {
            return print(EtcdFlagPage.text, terminator: "")
        }
        if configuration.facts.runsJoinedHost {
            if let stray = otherWords.first { throw ValidationError("Unknown option '\(stray)'") }
            return try await reportingErrors {
                if let request: RestoreRequest = host.options.restore, request.isDryRun == true {
                    return try Self.rehearse(request, host.options)
                }
                try await Launcher(host, report: HostEventPrinter(host.directory).show).run()
            }
        }
        let replica: Int? = configuration.flags.value(of: "replica").flatMap { Int($0) }
        let external: ExternalStore? = host.options.externalStore
        try await runSupervised { link in
            let stop: StopLatch = .atSignal(orEndOf: link)
            guard replica != nil || external != nil else {
                let arguments: [String] = memberArguments(configuration)
                return try await Self.memberProcess(arguments, host, link, until: stop)?.run(
                    until: stop) ?? ()
            }
            if let stray = otherWords.first {
                let flag = replica == nil ? "--store-endpoints" : "--replica"
                throw HostError("\(stray) does not go with \(flag): the layout says it")
            }
            if replica == nil { try Self.layOutAlone(host) }
            try await Self.serve(replica ?? 1, host, on: external, link, until: stop)
        }
    }

    static func run(replica: Int, of host: HostSpecification) async throws {
        try await runSupervised { link in
            let network = FaultyNetwork()
            let stop: StopLatch = .atSignal(orEndOf: link) { connectivity in
                network.follow(connectivity)
                link?.send(.connectivity(connectivity))
            }
            try await serve(replica, host, on: nil, link, peers: network, until: stop)
        }
    }

    /// Runs a server of a cluster that was laid out, with a replica or over a foreign etcd.
    private static func serve(
        _ number: Int, _ host: HostSpecification, on given: ExternalStore?,
        _ link: SupervisorLink?, peers: FaultyNetwork? = nil, until stop: StopLatch
    ) async throws {
        let hostFiles: StoredHost = host.directory.load()
        let layout = try hostFiles.layout
        guard let store = given ?? layout.externalStore else {
            var options = ServerOptions()
            options.take(host)
            options.hashCheckMilliseconds = host.store.hashCheckMilliseconds
            return try await ServerProcess(
                hostFiles: hostFiles, layout: layout, replica: try layout.replica(number),
                link: link, snapshots: host.store.schedule(for: host.directory), options: options,
                kubernetes: host.kubernetes, peers: peers
            ).run(until: stop)
        }
        try await ExternalServerProcess(
            hostFiles: hostFiles, replica: try layout.replica(number), external: store,
            compactionSeconds: host.store.compactionSeconds, link: link, kubernetes: host.kubernetes
        ).run(until: stop)
    }

    /// The folder of one server over a foreign etcd, where there is none yet. Of one that is there
    /// only the port may change: how many servers and nodes it has is for `martlet start` to say.
    private static func layOutAlone(_ host: HostSpecification) throws {
        let (directory, external) = (host.directory, host.options.externalStore)
        var layout: ClusterLayout
        if let store = external { _ = (try store.addresses(), try store.tls()) }
        if directory.hasLayout {
            layout = try directory.load().layout
            try directory.check(layout.externalStore, against: external)
        } else {
            let shape = ClusterShape(replicaCount: 1, externalStore: external)
            layout = try directory.layOutNew(shape)
        }
        _ = try layout.replica(1)
        if let port: UInt16 = host.options.apiPort { layout.replicas[0].apiPort = Int(port) }
        try directory.write(layout)
        try directory.issueCertificates()
    }

    /// The flags that describe a member as etcd's do. A default is left out, so that etcd's
    /// variable can act.
    func memberArguments(_ host: HostConfiguration) -> [String] {
        var words: [String] = otherWords
        if let path: String = flags.given.value(of: "data-dir") { words += ["--data-dir", path] }
        let interval: UInt64 = host.specification.store.hashCheckMilliseconds
        if interval != StoreOptions().hashCheckMilliseconds {
            words += ["--corrupt-check-time", "\(interval / 1_000)s"]
        }
        return words
    }

    /// A member as etcd's flags and variables describe it; nil if `stop` comes before it is clear
    /// what it is in its cluster.
    private static func memberProcess(
        _ arguments: [String], _ host: HostSpecification, _ link: SupervisorLink?,
        until stop: StopLatch
    ) async throws -> ServerProcess? {
        let flags = try EtcdFlags(arguments: arguments, environment: environment())
        let log = Logger.process
        for remark in flags.remarks { log.info(remark) }
        let member = try EtcdMember(flags)
        var options = try member.serverOptions()
        if member.trustsNoPeer {
            log.warning("without --peer-trusted-ca-file no other member can connect")
        }
        options.take(host)
        guard let layout = try await member.layOut(options, log, until: stop) else { return nil }
        options.quotaBytes = try QuotaAllowance(member.directory).added(to: options.quotaBytes, log)
        return ServerProcess(
            hostFiles: member.directory.load(), layout: layout, replica: try member.own(in: layout),
            link: link, snapshots: host.store.schedule(for: member.directory), options: options,
            kubernetes: host.kubernetes)
    }

    static func environment() -> [String: String] {
        var all: [String: String] = [:]
        var next = unsafe environ
        while let entry = unsafe next.pointee {
            let text = unsafe String(cString: entry)
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            if parts.count == 2 { all[String(parts[0])] = String(parts[1]) }
            unsafe next += 1
        }
        return all
    }
}

extension ServerOptions {
    /// Takes the settings that hold for a replica and for a member with etcd's flags alike.
    fileprivate mutating func take(_ host: HostSpecification) {
        hasReadLeases = host.store.hasReadLeases
        isWitness = host.options.isWitness
        leaderPriority = host.store.leaderPriority
    }
}
