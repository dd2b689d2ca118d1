import Basics
import Documents
package import Keyspace
import ReplicaCore

/// Requests travel to a replica and back, and may be late or lost on either way.
extension ClientProcess: Store {
    private static let timeoutMicroseconds: UInt64 = 2_000_000
    private static let unsupported: StoreError = StoreError(
        .invalid, "a simulated process makes only the requests of MartletStore")

    /// As an embedded replica has it: perhaps behind the others, but never behind its own answers.
    package var newestRevision: Int64? {
        guard let world else { return seenRevision }
        return max(seenRevision, target(in: world).process?.environment.keyspace?.revision ?? 0)
    }

    package func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        ask(.range(request), done) {
            if case .range(let found) = $0 { .success(found) } else { nil }
        }
    }

    package func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        do { try request.validate() } catch { return expect(done)(.failure(error)) }
        ask(request.isReadOnly ? .reads(request) : .command(.transaction(request)), done) {
            if case .result(.transaction(let result)) = $0 { result } else { nil }
        }
    }

    package func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        ask(.command(.compact(revision)), done, Self.revision)
    }

    package func leaseGrant(id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>)
    {
        guard let world, let guest = world.guest else { return _ = expect(done) }
        let election: UInt64 = world.scenario.electionMilliseconds
        guard let ttl: Int64 = Lessor.grantable(ttlSeconds, electionMilliseconds: election) else {
            return expect(done)(.failure(.leaseTTLTooLarge))
        }
        guest.longestLeaseSeconds = max(guest.longestLeaseSeconds, UInt64(min(ttl, 120)))
        world.nextLease += 1
        ask(.command(.leaseGrant(id: id == 0 ? world.nextLease : id, ttlSeconds: ttl)), done) {
            if case .result(.lease(let result)) = $0 { result } else { nil }
        }
    }

    package func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        ask(.command(.leaseRevoke(id: id)), done, Self.revision)
    }

    package func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        ask(.keepAlive(id), done) { reply in
            guard case .keptAlive(let ttl) = reply else { return nil }
            return .success(LeaseStatus(id: id, grantedTTLSeconds: ttl, remainingTTLSeconds: ttl))
        }
    }

    package func watch(_ request: WatchRequest) -> any WatchStream {
        let watch = SimulatedWatch(self, request)
        if world != nil { watches = watches.filter { !$0.isClosed } + [watch] }
        return watch
    }

    package func status(_ done: @escaping Completion<StoreStatus>) {
        let answer: Completion<StoreStatus> = expect(done)
        guard let world else { return }
        guard let environment = target(in: world).process?.environment, isolatedUntil <= world.now
        else { return answer(.failure(.noLeader)) }
        let own: ReplicaStatus = environment.status
        var status = StoreStatus()
        status.leaderID = environment.isOutOfService ? 0 : own.leaderID
        status.revision = environment.keyspace?.revision ?? 0
        status.alarms = own.writeRefusal.map { [$0.message] } ?? []
        status.members = own.members.map {
            Member(
                id: $0.id, name: $0.name, peerURLs: [], clientURLs: [],
                isLearner: own.learners.contains($0.id))
        }
        answer(.success(status))
    }

    package func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        done(.failure(Self.unsupported))
    }

    package func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        done(.failure(Self.unsupported))
    }

    package func leases(_ done: @escaping Completion<[Int64]>) { done(.failure(Self.unsupported)) }

    func target(in world: Simulation) -> SimulatedReplica {
        let number: Int = replica ?? world.drawReplica().number
        replica = number
        return world.replicas[number - 1]
    }

    private static func revision(_ reply: ClientReply) -> Result<Int64, StoreError>? {
        if case .result(.revision(let result)) = reply { result } else { nil }
    }

    /// - Parameter pick: the part of a reply that belongs to the request.
    private func ask<Value: Sendable>(
        _ request: ClientRequest, _ done: @escaping Completion<Value>,
        _ pick: @escaping (ClientReply) -> Result<Value, StoreError>?
    ) {
        let answer: Completion<Value> = expect(done)
        guard let world else { return }
        var operation = ClientOperation(
            client: number, request: request, called: world.position, calledAt: world.now)
        if case .command(let command) = request { operation.payload = command.encode() }
        guard operation.payload?.count ?? 0 <= Limits.requestBytesMax else {
            return answer(.failure(.requestTooLarge))
        }
        operation.replica = target(in: world).number
        world.hash.add(operation.payload ?? [])
        world.operations.append(operation)
        let id: Int = world.operations.count - 1
        world.trace(world.requestLine(id))
        send(id, in: world) { [self] reply in
            if case .failed(let error) = reply {
                if error.code == .unavailable || error.code == .timeout { replica = nil }
                return answer(.failure(error))
            }
            seenRevision = max(seenRevision, reply.revision)
            answer(pick(reply) ?? .failure(.leaderChanged))
        }
    }

    private func send(_ id: Int, in world: Simulation, _ done: @escaping (ClientReply) -> Void) {
        guard let guest: ApplicationState = world.guest else { return }
        func end(with reply: ClientReply) {
            guard let world: Simulation = self.world, world.operations[id].isOpen else { return }
            world.position += 1
            (world.operations[id].endedAt, world.operations[id].reply) = (world.now, reply)
            world.operations[id].returned = world.position
            if case .failed(let error) = reply { world.trace("request \(id) fails: \(error)") }
            done(reply)
        }
        guest.listeners[id] = { [self, unowned guest] reply in
            guard let world: Simulation = self.world, isolatedUntil <= world.now else { return }
            guard guest.draws.strikes(.lostAnswer, self) else { return end(with: reply) }
            world.disturb(self, with: .lostAnswer)
            // A connection that breaks tells the client at once.
            if guest.draws.below(2, .lostAnswer, self) == 0 { end(with: .failed(.stopped)) }
        }
        world.later(at: world.now + Self.timeoutMicroseconds) { end(with: .failed(.timeout)) }
        var arrival: UInt64 =
            world.now + world.scenario.delayMin + world.below(world.scenario.delayMax)
        var isSent: Bool = isolatedUntil <= world.now
        if guest.draws.strikes(.lateRequest, self) {
            arrival += guest.draws.below(3 * Self.timeoutMicroseconds, .lateRequest, self)
            world.disturb(self, with: .lateRequest)
        }
        if world.disturbAtWait(self), guest.draws.below(2, .killClient, self) == 0 {
            isSent = false
        }
        guard isSent else { return }
        world.queue.add(
            .clientRequest(operation: id, replica: world.operations[id].replica), at: arrival)
    }
}

extension ClientReply {
    /// 0 if it names none.
    fileprivate var revision: Int64 {
        switch self {
        case .range(let response): response.revision
        case .result(.transaction(.success(let response))): response.revision
        case .result(.revision(.success(let revision))): revision
        default: 0
        }
    }
}
