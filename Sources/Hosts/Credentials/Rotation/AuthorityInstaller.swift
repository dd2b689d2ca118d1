import Basics
import Host
package import HostFiles
import Logging
import Supervisor

/// A supervisor's part in a CA rotation: puts a submitted step in place, has the processes
/// restarted, and removes the submission once they all serve.
package struct AuthorityInstaller {
    private let directory: DataDirectory
    private var installed: Int?
    private var lastProblem: String = ""

    /// Call it after `installPending`, and before any process starts.
    package init(_ directory: DataDirectory) {
        self.directory = directory
        installed = (try? Authorities.installed(in: directory))?.serial
    }

    /// Completes a step that a stop may have left half written.
    package static func installPending(in directory: DataDirectory) throws {
        if let pending = try Authorities.pending(in: directory) {
            try install(pending, in: directory)
        }
    }

    /// True if the processes must restart. A failure is reported once, and tried again.
    package mutating func update(isSettled: Bool) -> Bool {
        do {
            guard let pending = try Authorities.pending(in: directory) else { return false }
            guard pending.serial != installed else {
                if isSettled { Files.remove(directory.pendingAuthoritiesPath) }
                return false
            }
            try Self.install(pending, in: directory)
            installed = pending.serial
            Logger.process.info("CA rotation, step \(pending.step): restarting Martlet's processes")
            return true
        } catch {
            if "\(error)" != lastProblem {
                Logger.process.warning("cannot rotate the CAs: \(error)")
            }
            lastProblem = "\(error)"
            return false
        }
    }

    private static func install(_ authorities: Authorities, in directory: DataDirectory) throws {
        try authorities.writeFiles(to: directory)
        let host: HostSettings? = try directory.updateHost { host in
            guard host.identity.role != .agent else { return }
            let credentials = HostCredentials(try ClusterPKI(directory, now: .now()).api)
            try directory.install(try credentials.files(for: host.identity, now: .now()))
            host.identity.proof = credentials.proof(of: host.identity)
        }
        if host?.identity.role != .agent, directory.hasLayout { try directory.issueCertificates() }
    }
}
