import Raft
import ReplicaCore

/// How far a seed has followed the bug of `--plant-bug`, an acknowledgement before the sync.
struct PlantedBug {
    /// What the checks of durability have noticed first. It is the verdict if no write gets lost.
    var firstSign: Violation?
    /// The operation whose client has just got its result.
    var acknowledgedOperation: Int?
}

/// Follows the planted bug to the harm that it does. Followers get slow disks. As soon as a client
/// is told of a write that only a minority has on disk, the power fails, and the others restart.
extension Simulation {
    /// The time that the restarted replicas get to commit something.
    private static let recoveryMicroseconds: UInt64 = 60_000_000

    /// Returns true if the violation is held back, because it is an early sign of the planted bug.
    func holdsBack(_ sign: Violation) -> Bool {
        guard options.hasPlantedBug, steps <= options.steps else { return false }
        plantedBug.firstSign = plantedBug.firstSign ?? sign
        return true
    }

    /// Runs a seed with the planted bug until a write is lost, or its steps are used up.
    func followPlantedBug() throws(Violation) {
        var loss: Violation?
        do throws(Violation) {
            while loss == nil, steps < options.steps, !isHistoryForked {
                try step()
                if plantedBug.firstSign != nil { outrunFollowers() }
                if let operation = plantedBug.acknowledgedOperation.take() {
                    loss = try lose(operation)
                }
            }
        } catch {
            throw error.kind == .crash ? error : plantedBug.firstSign ?? error
        }
        if let verdict = loss ?? plantedBug.firstSign { throw verdict }
    }

    /// Ends the other faults, makes followers sync for about a second, and sends the clients to the
    /// leader, which answers sooner.
    private func outrunFollowers() {
        guard committed.membership.voters.count >= 3 else { return }
        isHealed = true
        network.heal()
        guard let leader = currentLeader else { return }
        let slowness: UInt64 = 1 + 1_000_000 / (1 + scenario.syncMin + scenario.syncMax)
        for replica in replicas { replica.diskSlowness = replica === leader ? 1 : slowness }
        for client in clients.indices { clients[client].target = leader.number }
    }

    /// Returns nil if the write survives.
    private func lose(_ operation: Int) throws(Violation) -> Violation? {
        guard let index = operations[operation].payload.flatMap({ committed.indexes(of: $0).first })
        else { return nil }
        // A request that was rejected, or changed no key, has nothing to lose.
        guard committed.items[Int(index) - 1].changesKeys else { return nil }
        let entry: Entry = committed.items[Int(index) - 1].entry
        let lacking: [SimulatedReplica] = replicas.filter { replica in
            var log: LogMirror = replica.durable
            for work in replica.inFlight { log.apply(work) }
            return replica.process != nil && log.lastIndex < index
        }
        let ids: [UInt64] = lacking.compactMap { $0.process?.core.memberID }
        guard isHealed, RaftInvariants.isQuorum(committed.membership, ids.contains) else {
            return nil
        }
        for replica in activeReplicas {
            attempt(.powerCut, at: replica)
            tookEffect(.powerCut, at: replica)
            cutPower(replica)
            // A restart that was due is void.
            replica.epoch += 1
            replica.diskSlowness = 1
        }
        isHistoryForked = true
        for replica in lacking { restartLater(replica) }
        let deadline: UInt64 = now + Self.recoveryMicroseconds
        while now < deadline {
            try step()
            for replica in lacking {
                guard let raft = replica.process?.core.raft, raft.commitIndex >= index,
                    let term = replica.issued.term(at: index), term != entry.term
                else { continue }
                return .correctness(
                    "lost write: operation \(operation) was acknowledged to client "
                        + "\(operations[operation].client) as entry \(entry.name), and after "
                        + "a power cut replica \(replica.number) commits \(term)/\(index) "
                        + "in its place")
            }
        }
        return nil
    }
}
