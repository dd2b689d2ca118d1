package import Basics
package import Credentials
import Glibc
import HTTP
package import Host
package import HostFiles
import Logging
import Objects
import PKI
import ReplicaCore
package import Supervisor

/// Keeps a joined host registered and its certificates valid. It runs in the agent.
///
/// Its requests carry the host's proof instead of a certificate, so they also work on a host that
/// was switched off until its certificates had expired.
package actor HostMembership {
    private static let renewalSeconds: Int64 = 120 * 86_400

    /// The registrations that have failed while the certificates were due for renewal.
    package nonisolated let renewalFailures: Counter = Counter()

    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    private let servers: KnownServers
    private let link: SupervisorLink?
    private let log: Logger = .process
    private var host: HostSettings
    /// The serial of the `Authorities` that this process started with.
    private let rotation: Int
    /// Whether a server knows that all processes of this host work with them.
    private var isRotationReported: Bool = false
    private var witnessTurn: WitnessTurn = WitnessTurn()
    private var lastFailure: String = ""
    private var toldRefusals: Set<String> = []
    private var onRemoval: (@Sendable () async -> Void)?
    private var leaving: Task<Void, Never>?
    private var lastRegistration: Task<Bool, Never>?

    package init(
        _ hostFiles: StoredHost, _ host: HostSettings, _ servers: KnownServers,
        _ link: SupervisorLink?
    ) throws(HostError) {
        self.hostFiles = hostFiles
        self.host = host
        self.servers = servers
        self.link = link
        rotation = try Authorities.installed(in: hostFiles.directory).serial
    }

    /// `body` runs once, before the process ends because the host was removed from its cluster.
    package func whenRemoved(_ body: @escaping @Sendable () async -> Void) { onRemoval = body }

    /// Replaces certificates with which the agent could not start.
    package func repair(until stop: StopLatch) async {
        while !stop.isRaised, await !hasCertificates(at: [.now()]), await !register() {
            try? await Task.sleep(for: .seconds(1))
        }
    }

    /// Registers once, and again whenever there is something to fetch or to report, until the task
    /// is cancelled. A host without a connection may have missed a rotation.
    package func run(isConnected: @Sendable () async -> Bool) async {
        var isRegistered: Bool = false
        for second in 0... {
            if directory.hasRemovedReplica { return await followReplica() }
            var isDue: Bool = !isRegistered || isBehind || (!isRotationReported && isSettled)
            if !isDue, second.isMultiple(of: 5) { isDue = await !isConnected() }
            if !isDue, second.isMultiple(of: 60) { isDue = await isRenewalDue() }
            if isDue { isRegistered = await register() }
            guard (try? await Task.sleep(for: .seconds(isRegistered ? 1 : 5))) != nil else { break }
        }
    }

    /// Ends the process of a server whose replica was removed. `martlet node remove` revokes the
    /// host just after that. If only the replica is gone, the pods keep running for `--rejoin`.
    private func followReplica() async {
        for _ in 1...10 {
            await register()
            guard (try? await Task.sleep(for: .milliseconds(500))) != nil else { return }
        }
        await leaving?.value
        end("this replica was removed from the cluster", code: FatalExit.foreignDirectory.rawValue)
    }

    /// Has a server create the Node if it is missing. Returns whether one answered.
    ///
    /// Calls take turns. Two at once would each draw a pod range, and could mix the keys and
    /// certificates of their answers.
    @discardableResult
    package func register() async -> Bool {
        let registration = Task { [lastRegistration] in
            _ = await lastRegistration?.value
            return await registerNow()
        }
        lastRegistration = registration
        return await withTaskCancellationHandler {
            await registration.value
        } onCancel: {
            registration.cancel()
        }
    }

    private func registerNow() async -> Bool {
        do {
            var request = JoinRequest(host.identity)
            request.clusterID = hexadecimal(try hostFiles.layout.clusterID)
            (request.rotation, request.isSettled) = (rotation, isSettled)
            try await accept(try await send(request))
            if request.isSettled == true { isRotationReported = true }
            lastFailure = ""
            return true
        } catch let error as APIError where error.code == 410 {
            leaving = leaving ?? Task { [onRemoval] in await onRemoval?() }
            await leaving?.value
            let (name, advice): (String, String) = (
                host.identity.name, host.identity.rejoinAdvice
            )
            end(
                "\(name) was removed from the cluster; \(advice)",
                code: FatalExit.foreignDirectory.rawValue)
        } catch let error as APIError where error.code == 409 {
            end(error.message, code: FatalExit.foreignDirectory.rawValue)
        } catch {
            if "\(error)" != lastFailure, !Task.isCancelled {
                log.warning("cannot register: \(error)")
                link?.send(.waiting("for a server: \(error)"))
            }
            lastFailure = "\(error)"
            if await isRenewalDue() { renewalFailures.add() }
            return false
        }
    }

    private func send(_ request: JoinRequest) async throws -> JoinResponse {
        var order: [ServerAddress] = servers.all
        if isBehind { order.sort { $0.rotation ?? 0 > $1.rotation ?? 0 } }
        let trusted: String = try directory.apiTrust()
        let client = JoinClient(servers: order, tls: TLSClientOptions(authorityPEM: trusted))
        do {
            return try await client.once.ask(.register, request)
        } catch let error as APIError where error.code >= 500 || error.code == 429 {
            let anyone: JoinClient = JoinClient(unverified: order).once
            let successors: [Successor] = (try? await anyone.ask(.successors, true)) ?? []
            let tls = TLSClientOptions(authorityPEM: Successor.extend(trusted, by: successors))
            do {
                return try await JoinClient(servers: order, tls: tls).ask(.register, request)
            } catch let error as APIError where error.code >= 500 {
                try await servers.requireKnownAuthority(tls.authorityPEM)
                throw error
            }
        } catch let error as APIError where error.code == 401 {
            throw HostError("\(error.message); \(host.identity.rejoinAdvice)")
        }
    }

    private func accept(_ response: JoinResponse) async throws {
        let layout: ClusterLayout = try hostFiles.layout
        if host.identity.role == .server, !layout.isRestored, layout.externalStore == nil,
            response.cluster.clusterID != hexadecimal(layout.clusterID)
        {
            link?.send(
                .waiting(
                    "in vain: the cluster was recovered or restored without this server;"
                        + " \(host.identity.rejoinAdvice)"))
        }
        let newest: Int = try Authorities.newest(in: directory).serial
        if var authorities = response.authorities, authorities.serial > newest {
            for (name, content) in response.files {
                authorities.files[name] = String(decoding: content, as: UTF8.self)
            }
            return try await onThread { [authorities, directory] in
                try authorities.submit(to: directory)
            }
        }
        // What a server signs at another step may not be trusted for long.
        let isCurrent: Bool = response.rotation ?? 0 == newest
        if isCurrent, await isRenewalDue() {
            try await onThread { [directory] in try directory.install(response.files) }
            log.info("renewed the node's certificates")
        }
        for refusal in response.refusals ?? [] where toldRefusals.insert(refusal).inserted {
            log.warning(refusal)
            link?.send(.notice("warning: " + refusal))
        }
        if host.identity.role == .agent {
            try await onThread { [directory] in
                _ = try directory.updateSettings {
                    $0.network?.nodePorts = response.cluster.nodePorts
                }
            }
        }
        let updated: HostSettings =
            try await onThread { [directory] in
                try directory.updateHost { host in
                    host.identity.podCIDR = response.podCIDR
                    if isCurrent { host.identity.proof = response.proof }
                    if host.identity.role == .agent { host.disabled = response.cluster.disabled }
                }
            } ?? host
        let hasMoved: Bool = updated.identity.podCIDR != host.identity.podCIDR
        host = updated
        if hasMoved { end("the node's pod range is now \(response.podCIDR)", code: 1) }
    }

    private var isSettled: Bool { !Files.mayExist(directory.pendingAuthoritiesPath) }

    /// Whether to fetch a newer step. Servers are given theirs in turn, unless they were skipped.
    private var isBehind: Bool {
        let others: [Int] = servers.all.filter { !["", host.identity.name].contains($0.name) }
            .map { $0.rotation ?? 0 }
        if host.isWitness { return witnessTurn.isDue(own: rotation, servers: others, now: .now()) }
        return (host.identity.role == .agent ? others.max() : others.min()) ?? 0 > rotation
    }

    private func end(_ reason: String, code: Int32) -> Never {
        log.warning(reason)
        link?.send(.failed(reason))
        _exit(code)
    }

    private func isRenewalDue() async -> Bool {
        let now: WallTime = .now()
        return await !hasCertificates(at: [now, now.adding(seconds: Self.renewalSeconds)])
    }

    /// It reads on a thread, because it waits while another process replaces the files.
    private func hasCertificates(at times: [WallTime]) async -> Bool {
        let areValid: Bool? = try? await onThread { [directory] in
            ["node", "network"].allSatisfy { name in
                let base: String = "\(directory.pkiPath)/\(name)"
                let pair = try? CertificateFiles.pair(
                    certificate: base + ".crt", key: base + ".key")
                guard let pair else { return false }
                return times.allSatisfy {
                    CertificatePair.invalidity(pair.certificatePEM, at: $0) == nil
                }
            }
        }
        return areValid == true
    }
}

extension DataDirectory {
    /// Whether the replica of a joined host has learned that it is no longer a member.
    package var hasRemovedReplica: Bool { Files.exists(ReplicaDirectory(replicaPath(1)).removal) }
}
