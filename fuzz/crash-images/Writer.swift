import ReplicaCore

/// Whoever has the recorded replica write, and says which of the writes it has to keep.
protocol Writer {
    /// What the replica is, for people.
    var scene: String { get }

    func settings(in directory: String, acknowledged: Int) -> ReplicaSettings

    /// Goes on with a replica that has just started, until it has applied the writes that it
    /// acknowledged: so many.
    func resume(_ replica: RecordedReplica, acknowledged: Int) throws(ReplicaFailure)

    /// Returns when the writes are acknowledged; each is noted as soon as it is.
    ///
    /// - Parameter numbers: how many are acknowledged before, and how many then.
    func write(_ numbers: Range<Int>, to replica: RecordedReplica) throws(ReplicaFailure)

    /// Between two batches: has the replica do what only this kind of writer can.
    func disturb(_ replica: RecordedReplica, acknowledged: Int) throws(ReplicaFailure)

    /// What an image has lost apart from writes; nil if nothing.
    func check(_ replica: RecordedReplica, acknowledged: Int) -> String?

    /// Ends a replica whose state turns out to be wrong; false if nobody has the right one.
    func abandonWrong(_ replica: RecordedReplica) throws(ReplicaFailure) -> Bool
}

extension Writer {
    /// Opens a directory, whatever it was left as, and resumes its replica.
    func start(
        in directory: String, acknowledged: Int
    ) throws(ReplicaFailure) -> RecordedReplica {
        let replica = try RecordedReplica(settings(in: directory, acknowledged: acknowledged))
        do throws(ReplicaFailure) {
            try resume(replica, acknowledged: acknowledged)
        } catch {
            replica.abandon()
            throw error
        }
        return replica
    }
}
