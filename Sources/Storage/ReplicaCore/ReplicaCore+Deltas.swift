import Basics
import Keyspace

extension ReplicaCore {
    /// About so much of waiting writes keep the sources of their deltas, which no budget counts.
    private static let sourceBytesMax: Int = 4 << 20

    /// A client's write as it goes to the leader and into the log: in the newest form that all
    /// members read, and with deltas where they save.
    ///
    /// During an alarm the leader decides by the values which writes it takes, so they stay whole.
    func shortened(_ write: consuming PendingWrite) -> PendingWrite {
        guard var command: Command = write.command.take() else { return write }
        if command.keepsValues {
            // Many of them could fill any disk before the next look at it.
            space.measuresGrowth = true
            if version.stored >= .uncountedKeptValues {
                command = command.keepingAnyValues
                write.payload = []
            }
        }
        guard write.wholeBytes >= settings.deltaValueBytesMin,
            version.stored >= .entryDeltas || Mutant.isOn(.deltaBeforeVersion),
            cluster.alarms.isEmpty, isStateKnown,
            let short = keyspace.shortened(command, valueBytesMin: settings.deltaValueBytesMin)
        else {
            if write.payload.isEmpty { write.payload = command.encode() }
            return write
        }
        let writes: Int = 1 + queued.writes.count + waiting.count + asked.count
        if writes * write.wholeBytes <= Self.sourceBytesMax { write.sources = short.sources }
        write.payload = short.command.encode()
        return write
    }
}
