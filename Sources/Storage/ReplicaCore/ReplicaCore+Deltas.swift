import Basics
import Keyspace

extension ReplicaCore {
    /// About so much of waiting writes keep the sources of their deltas, which no budget counts.
    private static let sourceBytesMax: Int = 4 << 20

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
        let writes: Int = 1 + queued.writes.count + waiting.count + asked.count
        if writes * write.payload.count <= Self.sourceBytesMax { write.sources = short.sources }
        write.payload = short.command.encode()
        return write
    }
}
