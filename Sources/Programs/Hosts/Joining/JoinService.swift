public import Basics
public import HTTP
import Identity
public import LocalStore
public import Logging
import ObjectCache
import Objects
import PKI
public import Pipeline
import ReplicaCore
import Store

/// A server's side of joining: tokens, registration, certificates and removal.
public final class JoinService: Sendable {
    private let cluster: ClusterDescription
    private let own: ServerAddress
    private let credentials: HostCredentials
    private let store: any Store
    private let admin: (any StoreAdmin)?
    private let hosts: HostRegistry
    private let tokens: TokenRegistry
    private let serverFiles: @Sendable () throws -> [String: Bytes]
    private let log: Logger
    private let revokedGroups: Locked<Set<String>> = Locked([])

    /// `admin` is nil on an external etcd. `serverFiles` reads the keys that all servers share.
    public init(
        cluster: ClusterDescription, own: ServerAddress, credentials: HostCredentials,
        pipeline: WritePipeline, admin: (any StoreAdmin)?,
        serverFiles: @escaping @Sendable () throws -> [String: Bytes],
        log: Logger
    ) async throws {
        self.cluster = cluster
        self.own = own
        self.credentials = credentials
        self.admin = admin
        self.serverFiles = serverFiles
        self.log = log
        store = pipeline.cache.store
        hosts = HostRegistry(pipeline: pipeline, clusterRange: cluster.clusterCIDR)
        tokens = TokenRegistry(store: pipeline.cache.store)
        noteRevoked(try await store.records(under: HostRegistry.revokedPrefix))
    }

    /// Serves the join routes and rejects removed hosts. Other requests go to `next`.
    public func handler(before next: any HTTPHandler) -> any HTTPHandler {
        JoinHandler(service: self, next: next)
    }

    public func isRevoked(_ peer: PeerIdentity) -> Bool {
        revokedGroups.withLock { !$0.isDisjoint(with: peer.organizations) }
    }

    /// Lists this server and follows removals, until the task is cancelled.
    public func run() async {
        async let following: Void = store.follow(HostRegistry.revokedPrefix) {
            self.noteRevoked($0)
        }
        let servers = ServerList(store)
        while !Task.isCancelled, (try? await servers.publish(own)) == nil {
            try? await Task.sleep(for: .milliseconds(500))
        }
        var known: [Member]?
        while admin != nil, !Task.isCancelled {
            let members: [Member]? = try? await store.status().members
            if members != known, (try? await servers.dropFormerMembers()) != nil { known = members }
            try? await Task.sleep(for: .seconds(10))
        }
        await following
    }

    func answer(_ route: JoinRoute, _ request: HTTPRequest) async throws -> Bytes {
        let body: Bytes = request.body
        let isAdmin: Bool = request.head.peer?.organizations.contains(UserInfo.mastersGroup) == true
        guard isAdmin || [.authority, .describe, .register].contains(route) else {
            throw rejection(403, "this request needs a certificate of system:masters")
        }
        switch route {
        case .authority: return try JoinCoding.encode(credentials.authority.pair.certificatePEM)
        case .describe:
            try await authenticate(try JoinCoding.decode(body))
            return try JoinCoding.encode(cluster)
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
        if request.token == nil || host.proof != nil, !credentials.recognizes(host) {
            throw rejection(401, "this host has not joined the cluster under its name and role")
        }
        guard NameRules.dnsSubdomain(host.name).isEmpty, (1..<UInt16.max).contains(host.storePort)
        else { throw rejection(400, "invalid node name or store port") }
    }

    private func register(_ request: JoinRequest) async throws -> JoinResponse {
        try await authenticate(request)
        let host: HostIdentity = request.host
        let isNewServer: Bool = request.token != nil && host.role == .server
        var files: [String: Bytes] = isNewServer ? try serverFiles() : [:]
        files.merge(try credentials.files(for: host, now: .now())) { _, new in new }
        let servers: [ServerAddress] = try await ServerList(store).all()
        let (range, isNew): (IPNetwork, Bool) = try await hosts.register(host)
        if isNewServer, admin != nil {
            do {
                try await addMember(host)
            } catch {
                if isNew { _ = try? await hosts.remove(host.name, revoking: false) }
                throw error
            }
        }
        if isNew {
            log.info("\(host.role) \(host.name) at \(host.address) joined with pods in \(range)")
        }
        return JoinResponse(
            cluster: cluster, proof: credentials.proof(of: host), podCIDR: range,
            servers: servers.isEmpty ? [own] : servers, files: files)
    }

    /// The member is a learner until it has caught up, so a failed join cannot cost the quorum.
    private func addMember(_ host: HostIdentity) async throws {
        let member = ReplicaMember(
            id: 0, name: host.name, peerHost: host.address.description,
            peerPort: Int(host.storePort) + 1,
            clientURLs: ["https://\(host.address):\(host.storePort)"])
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
        let members: [Member] = admin == nil ? [] : try await store.status().members
        let member: Member? = members.first { $0.name == name }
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
            let id: ArraySlice<UInt8> = record.key.dropFirst(HostRegistry.revokedPrefix.count)
            return HostCredentials.groupPrefix + String(decoding: id, as: UTF8.self)
        }
        revokedGroups.withLock { $0 = Set(groups) }
    }
}
