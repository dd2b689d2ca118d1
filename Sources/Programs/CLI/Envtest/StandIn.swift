import ArgumentParser
import Basics
import Configuration
import EtcdMember
import HostFiles
import Logging
import Server
import ServerOptions
import Supervisor

/// The programs that Martlet answers as when it is started under their names.
enum StandIn: String, CaseIterable {
    case etcd
    case apiServer = "kube-apiserver"

    init?(startedAs path: String) {
        self.init(rawValue: String(path.split(separator: "/").last ?? ""))
    }

    /// envtest looks for flags at the starts of these lines, and passes the ones that it finds.
    private var help: String {
        let flags: String =
            self == .etcd
            ? "It takes etcd's flags (docs/etcd-flags.md)."
            : "It takes these of kube-apiserver's flags:\n" + APIServerFlags.help
        return "Martlet \(MartletVersion.own) in the place of \(rawValue), for tests. \(flags)"
    }

    /// Runs until a signal comes.
    func run(_ arguments: [String]) async throws {
        if arguments.contains("--help") || arguments.contains("-h") { return say(help) }
        if arguments.contains("--version") { return say(MartletVersion.text) }
        try await reportingErrors {
            let stop: StopLatch = .atSignal(orEndOf: nil)
            let (environment, log) = (ServerCommand.environment(), Logger.process)
            switch self {
            case .etcd:
                try await Self.member(arguments, environment, log, stop)?.run(until: stop)
            case .apiServer:
                let flags = try APIServerFlags(arguments: arguments, environment: environment)
                for remark in flags.remarks { log.warning(remark) }
                try await flags.process.run(log, until: stop)
            }
        }
    }

    /// As `martlet server` with etcd's flags, and with two more that test suites pass.
    private static func member(
        _ arguments: [String], _ environment: [String: String], _ log: Logger, _ stop: StopLatch
    ) async throws -> ServerProcess? {
        let unsynced: [String] = ["--unsafe-no-fsync", "--unsafe-no-fsync=true"]
        let anyPeerPort: [String] = ["localhost", "127.0.0.1"].map {
            "--listen-peer-urls=http://\($0):0"
        }
        if arguments.contains(where: unsynced.contains) {
            log.warning("--unsafe-no-fsync is ignored: an acknowledged write is durable")
        }
        let flags = try EtcdFlags(
            arguments: arguments.filter { !unsynced.contains($0) && !anyPeerPort.contains($0) },
            environment: environment)
        for remark in flags.remarks { log.info(remark) }
        let member = try EtcdMember(flags)
        var options: ServerOptions = try member.serverOptions()
        if arguments.contains(where: anyPeerPort.contains) { options.peerListeners[0].port = 0 }
        guard let layout = try await member.layOut(options, log, until: stop) else { return nil }
        return ServerProcess(
            hostFiles: member.directory.load(), layout: layout, replica: try member.own(in: layout),
            link: nil, snapshots: StoreOptions().schedule(for: member.directory), options: options,
            kubernetes: KubernetesOptions())
    }
}
