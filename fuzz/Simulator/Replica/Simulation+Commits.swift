import Basics
import Keyspace
import ReplicaCore

/// Commits of the keyspace's buffer. They take their time, and a crash may come before their end.
extension Simulation {
    func scheduleCommit(of keyspace: Keyspace, _ replica: SimulatedReplica) {
        // Not the run's generator, so that a commit changes no other draw.
        var random = SeededRandom(seed: now &+ UInt64(replica.number))
        let isSlow: Bool = !isHealed && random.chance(1, in: 8)
        let time: UInt64 = 2 * scenario.syncMin + random.next() % (isSlow ? 400_000 : 10_000)
        queue.add(.commitDone(keyspace, replica.number, epoch: replica.epoch), at: now + time)
    }

    func finishCommit(of keyspace: Keyspace, _ replica: SimulatedReplica) {
        guard replica.process?.hasHungDisk == false else {
            let again = SimulationEvent.commitDone(keyspace, replica.number, epoch: replica.epoch)
            return queue.add(again, at: now + 200_000)
        }
        if keyspace.bufferLoad.bytes > 0 { coverage.noteReached(.appliedDuringCommit, times: 1) }
        tell(replica, replica.directory.finishCommit(of: keyspace))
        trace("\(replica.number) has committed entry \(keyspace.committedState?.appliedIndex ?? 0)")
        replica.process?.mustCompare = true
    }
}
