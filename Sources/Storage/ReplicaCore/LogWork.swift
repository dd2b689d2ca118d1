public import Raft
public import WriteAheadLog

/// What passes through the log's queue, in order.
public enum LogWork: Sendable {
    case write(LogWrite)
    /// The keyspace's file has the entries up to the mark durably, and they can go.
    case snapshot(SnapshotMark)
    /// A peer's snapshot file takes the place of the keyspace and, if the mark says so, of the
    /// whole log.
    case install(SnapshotMark)
    /// Everything that damage of the log cost is there again.
    case healed
    /// Gives back what is held in reserve, and lets what is written so far go with the next
    /// snapshot.
    case shrink
}

/// The part of a Ready that goes through the log's queue.
public struct LogWrite: Sendable {
    public var hardState: HardState?
    public var entries: [Entry]
    public var mark: WriteMark
    /// Votes and acknowledgements: they leave when the write is durable, before it is reported.
    public var messages: [Message]

    public init(
        hardState: HardState?, entries: [Entry], mark: WriteMark, messages: [Message]
    ) {
        self.hardState = hardState
        self.entries = entries
        self.mark = mark
        self.messages = messages
    }
}
