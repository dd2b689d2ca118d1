import Basics
import Keyspace
import ReplicaCore

/// A defragmentation in steps, between which anything may happen to the replica.
extension Simulation {
    func askToDefragment(_ replica: SimulatedReplica) {
        guard let environment = replica.process?.environment, !environment.isDefragmenting else {
            return
        }
        environment.isDefragmenting = true
        scheduleDefragment(replica)
    }

    private func scheduleDefragment(_ replica: SimulatedReplica) {
        let pause: UInt64 = 1 + below(random.chance(1, in: 4) ? 500_000 : 30_000)
        queue.add(.defragmentStep(replica.number, epoch: replica.epoch), at: now + pause)
    }

    func defragmentStep(_ replica: SimulatedReplica) {
        guard let environment = replica.process?.environment else { return }
        do throws(KeyspaceError) {
            if try goOnDefragmenting(replica, environment) { return scheduleDefragment(replica) }
        } catch {
            trace("\(replica.number) is not defragmented: \(error)")
        }
        environment.endDefragmenting()
        tell(replica, .defragmented)
    }

    /// Returns whether there is more to do.
    private func goOnDefragmenting(
        _ replica: SimulatedReplica, _ environment: SimulatedEnvironment
    ) throws(KeyspaceError) -> Bool {
        // The checks know damage by the file that it was done to.
        guard replica.rottenFile != KeyspaceRot.identity(of: replica.keyspaceFile),
            let keyspace = environment.keyspace
        else { return false }
        guard let work = environment.defragmentation else {
            environment.defragmentation = try keyspace.beginDefragmenting(
                in: replica.directory.keyspaceInMaking)
            return true
        }
        guard random.chance(1, in: 2) else {
            _ = try work.catchUp()
            return true
        }
        try work.finish()
        trace("\(replica.number) is defragmented")
        coverage.noteReached(.defragmented, times: 1)
        tookEffect(.defragment, at: replica)
        replica.process?.mustCompare = true
        return false
    }
}
