import AddressRecords
import Basics
package import Credentials
public import HTTP
package import HostFiles
import Identity
import Kinds
package import LocalStore
package import Logging
import NIOPosix
import ObjectCache
import Objects
package import Pipeline
import ReplicaCore
import Store

/// A server's side of joining: tokens, registration, certificates and removal.
public final class JoinService: Sendable {
    private let cluster: ClusterDescription
    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    private let own: ServerAddress
    private let credentials: HostCredentials
    private let store: any Store
    private let admin: (any StoreAdmin)?
    private let hosts: HostRegistry
    private let clones: CloneGuard
    private let tokens: TokenRegistry
    private let rotation: RotationService
    private let sharedKeys: SharedKeys
    private let hasAdmissionFile: Bool
    private let log: Logger
    private let revokedGroups: Locked<Set<String>> = Locked([])
    /// Whether the store has the tokens that this server's flags choose.
    private let hasChosen: Locked<Bool> = Locked(false)

    /// `admin` is nil on an external etcd.
    package init(
        cluster: ClusterDescription, own: ServerAddress, credentials: HostCredentials,
        pipeline: WritePipeline, admin: (any StoreAdmin)?,
        hostFiles: StoredHost, tunnels: @escaping CloneGuard.Tunnels,
        hasAdmissionFile: Bool, log: Logger
    ) async throws {
        self.cluster = cluster
        self.own = own
        self.hostFiles = hostFiles
        self.credentials = credentials
        self.admin = admin
        self.hasAdmissionFile = hasAdmissionFile
        sharedKeys = SharedKeys(hostFiles.directory)
        rotation = try RotationService(hostFiles.directory, store: pipeline.cache.store)
        self.log = log
        store = pipeline.cache.store
        hosts = HostRegistry(
            pipeline: pipeline, clusterRange: cluster.clusterCIDR, ipv6Range: cluster.ipv6?.cluster)
        clones = CloneGuard(hosts: hosts, tunnels: tunnels, log: log)
        tokens = TokenRegistry(store: pipeline.cache.store)
        noteRevoked(try await store.records(under: HostKeys.revokedPrefix))
    }

    public func isRevoked(_ peer: PeerIdentity) -> Bool {
        revokedGroups.withLock { !$0.isDisjoint(with: peer.organizations) }
    }

    /// Lists this server and follows removals, until the task is cancelled.
    public func run() async {
        async let following: Void = store.follow(HostKeys.revokedPrefix) {
            self.noteRevoked($0)
        }
        let servers = ServerList(store)
        while !Task.isCancelled, (try? await publish(in: servers)) == nil {
            try? await Task.sleep(for: .milliseconds(500))
        }
        async let inheriting: Void = PodSecurityRecords(store).followDefault {
            await self.inherit(podSecurity: $0)
        }
        var known: [Member]?
        while admin != nil, !Task.isCancelled {
            let members: [Member]? = try? await store.status().members
            if members != known, (try? await servers.dropFormerMembers()) != nil { known = members }
            try? await Task.sleep(for: .seconds(10))
        }
        _ = await (following, inheriting)
    }

    /// Keeps the other servers' default for the next start.
    private func inherit(podSecurity document: String?) async {
        let wanted: String? = hasAdmissionFile ? nil : document
        do {
            try await NIOThreadPool.singleton.runIfActive { [directory] in
                // Reloaded: an earlier call may have changed it.
                guard try directory.load().joined?.podSecurity != wanted else { return }
                _ = try directory.updateHost { $0.podSecurity = wanted }
            }
        } catch {
            log.warning("cannot save the default Pod Security level: \(error)")
        }
    }

    /// A host that has waited for the cluster must not take the pod range of its first server.
    /// If this fails, the server's agent meets the same error and reports it.
    private func registerSelfIfUnknown() async throws {
        guard try await store.record(HostKeys.nameKey(own.name)) == nil,
            let identity: HostIdentity = try hostFiles.joined?.identity
        else { return }
        _ = try? await hosts.register(identity)
    }

    func answer(_ route: JoinRoute, _ body: Bytes) async throws -> Bytes {
        switch route {
        case .authority: return try JoinCoding.encode(rotation.running.apiTrust)
        case .prove:
            guard hasChosen.withLock({ $0 }) else { throw rejection(503, "\(own) is starting") }
            let trust: String = rotation.running.apiTrust
            return try JoinCoding.encode(
                try await tokens.answer(try JoinCoding.decode(body), authorityPEM: trust))
        case .successors: return try JoinCoding.encode(rotation.running.successors)
        case .authorities: return try JoinCoding.encode(try rotation.newest())
        case .rotate:
            try await NIOThreadPool.singleton.runIfActive { [rotation] in
                try rotation.take(try JoinCoding.decode(body))
            }
        case .rotationProgress:
            return try JoinCoding.encode(try await rotation.progress(of: try await hosts.names()))
        case .describe:
            try await authenticate(try JoinCoding.decode(body))
            var current = cluster
            // Reloaded: the cluster can change both.
            let host: HostSettings? = try directory.load().joined
            current.apiAddress = host?.sharedServer
            current.podNetwork = host?.podNetwork ?? cluster.podNetwork
            return try JoinCoding.encode(current)
        case .register:
            return try JoinCoding.encode(try await register(try JoinCoding.decode(body)))
        case .listTokens: return try JoinCoding.encode(try await tokens.all())
        case .createToken: try await tokens.add(try JoinCoding.decode(body), now: .now())
        case .deleteToken: try await tokens.delete(try JoinCoding.decode(body))
        case .remove: try await remove(try JoinCoding.decode(body))
        }
        return try JoinCoding.encode(true)
    }

    private func authenticate(_ request: JoinRequest) async throws {
        let host: HostIdentity = request.host
        if let token = request.token {
            try await tokens.require(token, for: host.role, now: .now())
        }
        if request.token == nil || host.proof != nil, !credentials.recognizes(host),
            try await !isFromBeforeRotation(host)
        {
            throw rejection(401, "this host has not joined the cluster under its name and role")
        }
        guard NameRules.dnsSubdomain(host.name).isEmpty, (1..<UInt16.max).contains(host.storePort)
        else { throw rejection(400, "invalid node name or store port") }
        if (host.name, "\(host.address)") != (own.name, own.host) { try await clones.check(host) }
    }

    /// The proof of a host that missed a rotation is of a key that is gone, and may be in the
    /// wrong hands. Its secret and the role in which it is listed count instead.
    private func isFromBeforeRotation(_ host: HostIdentity) async throws -> Bool {
        guard rotation.running.serial > 0, host.proof != nil else { return false }
        return try await isRegistered(host)
    }

    private func isRegistered(_ host: HostIdentity) async throws -> Bool {
        var isServer: Bool = try await store.record(ServerList.key(host.name)) != nil
        if !isServer { isServer = try await hosts.isWitness(host.name) }
        return try await hosts.isHolder(host) && isServer == (host.role == .server)
    }

    /// The CAs for a host whose own are older.
    private func authorities(for request: JoinRequest) async throws -> Authorities? {
        guard request.rotation ?? 0 < rotation.running.serial else { return nil }
        guard request.host.role == .server else { return rotation.running.forAgent }
        if request.token == nil, try await !isRegistered(request.host) { return nil }
        return rotation.running
    }

    /// Lists this server. What others know of an earlier address is corrected first, so that a
    /// stop in between forgets nothing.
    private func publish(in servers: ServerList) async throws {
        if let old = try await servers.all().first(where: { $0.name == own.name }) {
            if old.host != own.host, let member = try await member(own.name),
                let port = Int(member.peerURLs.first?.split(separator: ":").last ?? "")
            {
                try await change(.update(member.id, host: own.host, port: port))
            }
            let published = old.externalHost ?? old.host
            if published != own.externalHost ?? own.host {
                try await hosts.withdrawFromIngresses([published])
            }
        }
        var listed: ServerAddress = own
        if rotation.running.serial > 0 { listed.rotation = rotation.running.serial }
        try await servers.publish(listed)
        try await PodSecurityRecords(store).publish(
            cluster.podSecurity, isOwn: hasAdmissionFile, of: own.name)
        let chosen: [ChosenToken.Digest] = try hostFiles.joined?.chosenTokens ?? []
        for token in try await tokens.choose(chosen, by: own.name, now: .now()) {
            log.warning(
                "the \(token.role) token \(token.id) of this server's flags was deleted or"
                    + " replaced, and stays invalid; choose another")
        }
        hasChosen.withLock { $0 = true }
    }

    /// A replica at a new address hears nothing from the leader until the members know of it.
    private func followMove(of host: HostIdentity) async throws {
        let port = Int(host.storePort) + 1
        guard host.name != own.name, let member = try await member(host.name),
            !member.peerURLs.contains("https://\(host.address):\(port)")
        else { return }
        try await change(.update(member.id, host: "\(host.address)", port: port))
        log.info("server \(host.name) has moved to \(host.address)")
    }

    private func member(_ name: String) async throws -> Member? {
        admin == nil ? nil : try await store.status().members.first { $0.name == name }
    }

    private func register(_ request: JoinRequest) async throws -> JoinResponse {
        try await authenticate(request)
        let host: HostIdentity = request.host
        AuditAnnotations.add("martlet.io/host", host.name)
        if request.token != nil { try await requireOutsidePool(host) }
        let isNewServer: Bool = request.token != nil && host.role == .server
        var files: [String: Bytes] =
            isNewServer ? try sharedKeys.read(etcd: hostFiles.layout.externalStore) : [:]
        files.merge(try credentials.files(for: host, now: .now())) { _, new in new }
        let servers: [ServerAddress] = try await ServerList(store).all()
        let authorities: Authorities? = try await authorities(for: request)
        if host.name != own.name { try await registerSelfIfUnknown() }
        let (range, isNew): (IPNetwork, Bool) = try await hosts.register(host)
        if isNewServer, admin != nil {
            do {
                try await addMember(host)
            } catch {
                if isNew { _ = try? await hosts.remove(host.name, revoking: false) }
                throw error
            }
        }
        await clones.note(host)
        let refusals: [String] = host.isWitness == true ? [] : try await hosts.updateMarks(of: host)
        if host.role == .server, request.clusterID == cluster.clusterID {
            try await followMove(of: host)
        }
        if let serial = request.rotation, request.isSettled == true {
            try await rotation.note(serial, of: host.name)
        }
        if isNew, host.isWitness == true {
            log.info("witness \(host.name) at \(host.address) joined")
        } else if isNew {
            log.info("\(host.role) \(host.name) at \(host.address) joined with pods in \(range)")
        }
        let member: Member? = isNewServer ? try await member(host.name) : nil
        var response = JoinResponse(
            cluster: cluster, proof: credentials.proof(of: host), podCIDR: range,
            servers: servers.isEmpty ? [own] : servers, files: files,
            rotation: rotation.running.serial, authorities: authorities,
            memberID: member.map { hexadecimal($0.id) })
        response.refusals = refusals.isEmpty ? nil : refusals
        return response
    }

    private func requireOutsidePool(_ host: HostIdentity) async throws {
        let key: Bytes = ResourceKind.configMap.key(
            namespace: AddressPool.namespace, name: AddressPool.name)
        guard let stored = try await store.record(key),
            let pool = try? AddressPool(configMap: Object.decode(stored, as: .configMap)),
            pool.contains(host.address)
        else { return }
        throw rejection(
            422, "the address pool \(pool) overlaps this host's address \(host.address)")
    }

    /// The member is a learner until it has caught up, so a failed join cannot cost the quorum.
    private func addMember(_ host: HostIdentity) async throws {
        let member = ReplicaMember(
            id: 0, name: host.name, peerHost: host.address.description,
            peerPort: Int(host.storePort) + 1,
            clientURLs: host.isWitness == true ? [] : ["https://\(host.address):\(host.storePort)"])
        for other in try await store.status().members {
            switch (other.name == host.name, other.peerURLs.contains(member.peerURL)) {
            case (true, true): return
            case (true, false): throw HostRegistry.nameTaken(host.name)
            case (false, true):
                throw rejection(409, "\(member.peerAddress) belongs to the server \(other.name)")
            case (false, false): continue
            }
        }
        try await change(.add(member, staysLearner: false))
    }

    private func remove(_ name: String) async throws {
        guard name != own.name else {
            throw rejection(409, "\(name) can only be removed while another server is running")
        }
        let member: Member? = try await member(name)
        if let member { try await change(.remove(member.id)) }
        guard try await hosts.remove(name, revoking: true) || member != nil else {
            throw rejection(404, "there is no node \(name)")
        }
        log.info("\(name) was removed from the cluster")
    }

    private func change(_ request: MemberRequest) async throws {
        guard let admin else { return }
        let result: Result<UInt64, StoreError> = await withCheckedContinuation { continuation in
            admin.changeMembers(request) { continuation.resume(returning: $0) }
        }
        if case .failure(let error) = result, error == .notEnoughStarted {
            throw rejection(409, "too few of the remaining servers are running to form a majority")
        }
        _ = try result.get()
    }

    private func noteRevoked(_ records: [KeyValue]) {
        let groups: [String] = records.map { record in
            let id: ArraySlice<UInt8> = record.key.dropFirst(HostKeys.revokedPrefix.count)
            return HostCredentials.groupPrefix + String(decoding: id, as: UTF8.self)
        }
        revokedGroups.withLock { $0 = Set(groups) }
    }
}
