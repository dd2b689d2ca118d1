import Basics
import Glibc
import HTTP
import Logging
import Objects
import PKI
package import Supervisor

/// Keeps a joined host registered and its certificates valid. It runs in the agent.
///
/// Its requests carry the host's proof instead of a certificate, so they also work on a host that
/// was switched off until its certificates had expired.
package actor HostMembership {
    private static let renewalSeconds: Int64 = 120 * 86_400

    private let directory: DataDirectory
    private let servers: KnownServers
    private let link: SupervisorLink?
    private let log: Logger = .process
    private var host: HostSettings
    private var lastFailure: String = ""

    package init(
        _ directory: DataDirectory, _ host: HostSettings, _ servers: KnownServers,
        _ link: SupervisorLink?
    ) {
        self.directory = directory
        self.host = host
        self.servers = servers
        self.link = link
    }

    /// Replaces certificates with which the agent could not start.
    package func repair(until stop: StopLatch) async {
        while !stop.isRaised, !hasCertificates(at: .now()), await !register() {
            try? await Task.sleep(for: .seconds(1))
        }
    }

    /// Registers once, and again whenever renewal is due, until the task is cancelled.
    package func run() async {
        var isRegistered: Bool = false
        while !Task.isCancelled {
            if !isRegistered || isRenewalDue { isRegistered = await register() }
            try? await Task.sleep(for: .seconds(isRegistered ? 60 : 5))
        }
    }

    /// Has a server create the Node if it is missing. Returns whether one answered.
    @discardableResult
    package func register() async -> Bool {
        do {
            let authority: String = try CertificateFiles.authority(
                directory.pkiPath + "/api-ca.crt")
            let client = JoinClient(servers: servers.all, tls: .init(authorityPEM: authority))
            try accept(try await client.ask(.register, JoinRequest(host.identity)))
            lastFailure = ""
            return true
        } catch let error as APIError where [409, 410].contains(error.code) {
            end(error.message, code: FatalExit.foreignDirectory.rawValue)
        } catch {
            if "\(error)" != lastFailure, !Task.isCancelled {
                log.warning("cannot register: \(error)")
                link?.send(.waiting("for a server: \(error)"))
            }
            lastFailure = "\(error)"
            return false
        }
    }

    private func accept(_ response: JoinResponse) throws {
        if isRenewalDue {
            try directory.install(response.files)
            log.info("renewed the node's certificates")
        }
        var updated: HostSettings = host
        updated.identity.podCIDR = response.podCIDR
        if host.identity.role == .agent { updated.disabled = response.cluster.disabled }
        let hasMoved: Bool = updated.identity != host.identity
        if hasMoved || updated.disabled != host.disabled { try updated.write(to: directory) }
        host = updated
        if hasMoved { end("the node's pod range is now \(response.podCIDR)", code: 1) }
    }

    private func end(_ reason: String, code: Int32) -> Never {
        log.warning(reason)
        link?.send(.failed(reason))
        _exit(code)
    }

    private var isRenewalDue: Bool {
        let now: WallTime = .now()
        return !hasCertificates(at: now)
            || !hasCertificates(at: now.adding(seconds: Self.renewalSeconds))
    }

    private func hasCertificates(at time: WallTime) -> Bool {
        ["node", "network"].allSatisfy { name in
            let base: String = "\(directory.pkiPath)/\(name)"
            let pair = try? CertificateFiles.pair(certificate: base + ".crt", key: base + ".key")
            guard let pair else { return false }
            return CertificatePair.invalidity(pair.certificatePEM, at: time) == nil
        }
    }
}
