public import Raft

/// How often each fault met a replica in each role.
public struct Coverage: Sendable, Hashable {
    /// Columns of `counts`.
    public static let roles = ["follower", "candidate", "leader", "down"]

    /// What replicas did about faults.
    public enum Finding: String, Sendable, CaseIterable {
        /// A replica found that its state is not the others'.
        case divergence
        /// Nobody could say who is right.
        case corruptAlarm
        /// A snapshot went on where its last transfer was cut off.
        case resumedSnapshot
    }

    /// What leaders did that shows that a limit or a lease is within reach.
    public enum Reach: Int, Sendable, CaseIterable {
        /// The events of `Milestone`, together with `memberChange`.
        case secondLeader, committedWrite, overwrittenEntry, unsyncedCrash, installedSnapshot
        /// Reads, or what a replica asked for many at once, were answered by a lease.
        case leaseRead
        /// A proposal was too much beyond what is committed.
        case refusedProposal
        /// Entries waited because of the bytes in flight to their receiver.
        case heldAppend
        /// A command was proposed while the clock on the wall stood before an earlier one.
        case clockSetBack
        /// A member got entries that were not in memory any more, or had to get a snapshot.
        case fedFromLog, notFedFromLog
        /// A member that was removed learnt of it, or had to be ended.
        case removedTold, removedUnaware
        /// A cluster's only member answered a linearizable read without a barrier.
        case readAlone
        /// A replica left the service, or stepped aside for lack of space.
        case outOfService, steppedAside
        /// A write was proposed again to a new leader.
        case repeatedWrite
        /// A keyspace file was replaced by its copy; a replica asked for that by itself.
        case defragmented, automaticDefragment
        /// A brief round stopped before a long entry; a read waited for the round after it.
        case interruptedRound, gatheredRead
        /// A quorum served reads and writes under a partition that did not heal.
        case servedInPartition
        /// A snapshot was taken of a keyspace with delta records.
        case snapshotOfDeltas
        /// A quorum elected a leader and served while its disks and links were slow.
        case servedWhileSlow
        /// A change of members was committed.
        case memberChange
        /// A replica raised an alarm over writes that the operator had made the others lose.
        case conflictAlarm
        /// A quorum served after the operator had acted while a follower's disk hung.
        case servedWithHungDisk
        /// Entries were applied while a commit ran; a process ended with some that no file had.
        case appliedDuringCommit, lostBuffer
    }

    /// Row by fault in the order of `FaultKind.allCases`; then a number for each finding, and for
    /// each reach.
    public private(set) var counts: [Int]

    public init() {
        counts = Array(
            repeating: 0,
            count: FaultKind.allCases.count * Self.roles.count + Finding.allCases.count
                + Reach.allCases.count)
    }

    public mutating func noteFound(_ finding: Finding) {
        counts[Self.place(of: finding)] += 1
    }

    /// What a leader counted since the last look.
    public mutating func noteReached(_ reach: Reach, times: Int) {
        counts[Self.place(of: reach)] += max(0, times)
    }

    private static func place(of finding: Finding) -> Int {
        FaultKind.allCases.count * roles.count + (Finding.allCases.firstIndex(of: finding) ?? 0)
    }

    private static func place(of reach: Reach) -> Int {
        FaultKind.allCases.count * roles.count + Finding.allCases.count + reach.rawValue
    }

    private static func place(of fault: FaultKind, _ role: Role?) -> Int {
        let row = FaultKind.allCases.firstIndex(of: fault) ?? 0
        let column: Int =
            switch role {
            case .follower: 0
            case .preCandidate, .candidate: 1
            case .leader: 2
            case nil: 3
            }
        return row * roles.count + column
    }

    public func count(of fault: FaultKind, _ role: Role?) -> Int {
        counts[Self.place(of: fault, role)]
    }

    public func count(of finding: Finding) -> Int { counts[Self.place(of: finding)] }

    public func count(of reach: Reach) -> Int { counts[Self.place(of: reach)] }

    public init(counts: [Int]) {
        self.counts = counts
    }

    public mutating func note(_ fault: FaultKind, _ role: Role?) {
        counts[Self.place(of: fault, role)] += 1
    }

    public mutating func add(_ other: Coverage) {
        for position in counts.indices { counts[position] += other.counts[position] }
    }

    /// A table with a line for each fault that struck, and then what else happened.
    public var table: [String] {
        var lines: [String] = ["fault".padded(18) + Self.roles.map { $0.padded(11) }.joined()]
        for (row, fault) in FaultKind.allCases.enumerated() {
            let cells: ArraySlice<Int> = counts[(row * Self.roles.count)...].prefix(
                Self.roles.count)
            guard cells.contains(where: { $0 > 0 }) else { continue }
            lines.append(fault.rawValue.padded(18) + cells.map { "\($0)".padded(11) }.joined())
        }
        let found = Finding.allCases.filter { count(of: $0) > 0 }.map { "\($0) \(count(of: $0))" }
        let reached = Reach.allCases.filter { count(of: $0) > 0 }.map { "\($0) \(count(of: $0))" }
        if !found.isEmpty { lines.append("found: " + found.joined(separator: ", ")) }
        if !reached.isEmpty { lines.append("reached: " + reached.joined(separator: ", ")) }
        return lines
    }
}

extension String {
    func padded(_ width: Int) -> String {
        self + String(repeating: " ", count: max(1, width - count))
    }
}
