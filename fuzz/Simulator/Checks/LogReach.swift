/// What the log has to reach back to: the keyspace's file, and in a replica that its cluster cannot
/// do without, also a snapshot file to rebuild that from.
public enum LogReach {
    /// - Parameter committed: the entry that the keyspace's file is at.
    public static func check(_ replica: Int, released: UInt64, committed: UInt64) throws(Violation)
    {
        guard released > committed else { return }
        throw .correctness(
            "replica \(replica) could not start again: the log is released up to entry "
                + "\(released), and the keyspace's file is at \(committed)")
    }

    /// - Parameters:
    ///   - released: the entry before the first that the log may hold.
    ///   - snapshots: the entries that snapshot files are there for.
    ///   - applied: where the state is, which has to be at one of these files or beyond; nil while
    ///     it need not be.
    public static func check(
        _ replica: Int, released: UInt64, snapshots: [UInt64], applied: UInt64?
    ) throws(Violation) {
        let isReached = snapshots.contains { $0 >= released && $0 <= applied ?? .max }
        guard released > 0, !isReached else { return }
        throw .correctness(
            "replica \(replica) could not rebuild its state: the log is released up to entry "
                + "\(released), snapshot files are of \(snapshots), applied is "
                + "\(applied.map { "\($0)" } ?? "anything")")
    }
}
