/// How long a leader's own writes have gone without becoming durable, beside how long those take
/// that would have to do without it.
struct DiskWatch: Sendable, Hashable {
    /// The others' longest silence counts for so many ticks, then half of it for as many again.
    private static let memoryTicks = 100

    /// Ticks since a write became durable, while others waited.
    private(set) var stalledTicks = 0
    /// The newest of these, at which the others had more than is durable here.
    private(set) var overtakenTicks = 0
    /// The longest of late that the others let something wait.
    private(set) var silentTicksMax = 0

    private var lastPersisted: UInt64 = 0
    private var lastOfOthers: UInt64 = 0
    private var silentTicks = 0
    private var ticksSinceMax = 0

    /// One's own log, by the numbers of its writes and the last entry that is durable.
    mutating func tick(write: UInt64, persisted: UInt64, durable: UInt64) {
        let isStalled = persisted < write && persisted == lastPersisted
        lastPersisted = persisted
        stalledTicks = isStalled ? stalledTicks + 1 : 0
        overtakenTicks = isStalled && lastOfOthers > durable ? overtakenTicks + 1 : 0
    }

    /// - Parameters:
    ///   - others: Up to where a majority without this member has the log.
    ///   - isAwaited: There is more, which they could have.
    mutating func tick(others: UInt64, isAwaited: Bool) {
        silentTicks = isAwaited && others <= lastOfOthers ? silentTicks + 1 : 0
        lastOfOthers = others
        ticksSinceMax += 1
        if silentTicks >= silentTicksMax {
            silentTicksMax = silentTicks
            ticksSinceMax = 0
        } else if ticksSinceMax >= Self.memoryTicks {
            silentTicksMax /= 2
            ticksSinceMax = 0
        }
    }
}
