import Replica
import ReplicaCore

extension EmbeddedStore {
    /// `HOST:PORT` by name, as of now.
    public func peers() async throws(EmbeddedStoreError) -> [String: String] {
        Dictionary(try await members().map { ($0.name, $0.peerAddress) }) { first, _ in first }
    }

    /// Adds a replica, which is then opened on an empty directory with the new list of peers. It
    /// votes once it has caught up.
    public func addPeer(_ name: String, at address: String) async throws(EmbeddedStoreError) {
        let member: ReplicaMember = try Replication.member(name, at: address, id: 0)
        guard listensForPeers else {
            throw EmbeddedStoreError(
                .invalidArgument,
                "this store has no peer port: open it with the new peer in its list, or, if it was"
                    + " created without replication, restore a snapshot into new directories")
        }
        guard try await members().count < Replication.mostPeers else {
            throw EmbeddedStoreError(
                .invalidArgument, "a store has at most \(Replication.mostPeers) replicas")
        }
        try await change(.add(member, staysLearner: false))
    }

    /// Removes a replica for good. Its store fails from then on.
    public func removePeer(_ name: String) async throws(EmbeddedStoreError) {
        try await change(.remove(try await id(of: name)))
    }

    /// Gives a replica another address, at which it is opened next.
    public func movePeer(_ name: String, to address: String) async throws(EmbeddedStoreError) {
        let moved: ReplicaMember = try Replication.member(
            name, at: address, id: try await id(of: name))
        try await change(.update(moved.id, host: moved.peerHost, port: moved.peerPort))
    }

    /// Readmits a replica that lost its directory and now waits in `open`. Call it on another one.
    public func replacePeer(_ name: String) async throws(EmbeddedStoreError) {
        try await change(.replace(name: name))
    }

    private func members() async throws(EmbeddedStoreError) -> [ReplicaMember] {
        _ = try await count(.key([0] as [UInt8]))
        return try current().replica.status.members
    }

    private func id(of name: String) async throws(EmbeddedStoreError) -> UInt64 {
        guard let member = try await members().first(where: { $0.name == name }) else {
            throw EmbeddedStoreError(.invalidArgument, "there is no peer \"\(name)\"")
        }
        return member.id
    }

    private func change(_ request: MemberRequest) async throws(EmbeddedStoreError) {
        try await perform { (replica: Replica) in
            let _: UInt64 = try await withCheckedThrowingContinuation { continuation in
                replica.changeMembers(request) { continuation.resume(with: $0) }
            }
        }
    }
}
