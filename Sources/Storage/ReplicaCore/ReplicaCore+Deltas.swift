import Basics
import Keyspace

extension ReplicaCore {
    /// A client's write as it goes to the leader and into the log: with deltas where they save.
    ///
    /// During an alarm the leader decides by the values which writes it takes, so they stay whole.
    func shortened(_ write: consuming PendingWrite) -> PendingWrite {
        guard let command: Command = write.command.take(),
            write.payload.count >= settings.deltaValueBytesMin,
            version.stored >= .entryDeltas || Mutant.isOn(.deltaBeforeVersion),
            cluster.alarms.isEmpty, isStateKnown,
            let short = keyspace.shortened(command, valueBytesMin: settings.deltaValueBytesMin)
        else { return write }
        write.payload = short.encode()
        return write
    }
}
