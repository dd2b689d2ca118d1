package import AddressRecords
import Addresses
import Basics
import Credentials
import Host
package import HostFiles

extension Enrollment {
    /// Makes this server the only member of a store with the snapshot's contents. The store gets a
    /// new id, so surviving replicas of the old one cannot disturb it.
    mutating func restore(_ snapshot: String) throws -> ClusterLayout {
        guard try hostFiles.joined != nil, hostFiles.hasNetwork else {
            throw HostError(
                "--restore needs a server's saved keys, but \(directory.hostPath) is missing, or"
                    + " lacks the address ranges")
        }
        let credentials: HostCredentials = try ownCredentials()
        try check(hasReplica: true)
        try checkRoutes(takesOver: options.restore?.isCopy != true)
        var layout: ClusterLayout = layout(clusterID: .random(in: 1 ... .max))
        try seed(&layout, from: snapshot)
        try directory.install(try credentials.files(for: host.identity, now: .now()))
        host.server = nil
        return layout
    }

    /// Lays out the only replica of a new store, with the snapshot's contents.
    func seed(_ layout: inout ClusterLayout, from snapshot: String) throws {
        (layout.isBootstrapped, layout.isRestored) = (true, true)
        let target: String = directory.replicaPath(1)
        try Files.ensureDirectory(target, mode: 0o700)
        try ReplicaSeed.lay(
            snapshot: snapshot, into: target, layout: layout, replica: layout.replicas[0])
    }

    /// Throws if this server cannot take the place of the original, whose store lists these servers
    /// and this pool. Returns notes.
    package func checkMaySucceed(_ servers: [ServerAddress], pool: AddressPool?) async throws
        -> [String]
    {
        // `restore` names the files that are missing.
        guard directory.isJoinedHost, let trusted = try? directory.apiTrust() else { return [] }
        @Sendable func original(among places: [ServerAddress]) async -> ServerAddress? {
            await places.firstAnswer { await $0.isServer(trusting: trusted) ? $0 : nil }
        }
        func refusal(_ reason: String) -> HostError {
            HostError("nothing is restored: \(reason); \(RestoreRequest.copyAdvice)")
        }
        async let anywhere: ServerAddress? = original(among: servers)
        if let taken = await original(among: [host.sharedServer, host.ownServer].compactMap { $0 })
        {
            throw refusal("the original cluster is running, and answers at \(taken)")
        }
        do { try checkAPIAddressIsFree() } catch { throw refusal(error.message) }
        try checkRemembered(pool)
        guard let running = await anywhere else { return [] }
        // The pool's addresses prove nothing: agents that wait for this restore answer there too.
        if let taken = options.addressPool ?? pool, taken.overlaps(pool) {
            throw refusal("the original cluster is running at \(running), with the pool \(taken)")
        }
        return [
            "the original cluster still answers at \(running), and has the same keys and backup"
                + " settings; stop it, or restore again with --as-copy"
        ]
    }

    /// The addresses were chosen for another machine, so they get the checks of new flags.
    private func checkRemembered(_ pool: AddressPool?) throws(HostError) {
        if options.apiAddress == nil, let problem = host.apiAddress.flatMap(Link.apiProblem) {
            throw HostError("nothing is restored: \(problem)")
        }
        if let pool, options.addressPool == nil, pool.contains(host.identity.address) {
            throw HostError(
                "nothing is restored: the address pool \(pool) overlaps this host's address"
                    + " \(host.identity.address); pass another --address-pool")
        }
    }
}
