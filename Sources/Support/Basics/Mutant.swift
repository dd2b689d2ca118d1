/// Bugs that stores of this kind have had, put back one at a time to see that the simulator finds
/// them: docs/internals/mutants.md. Only a build with the flag `MUTANTS`
/// (`tools/campaigns/mutants`) has them; in every other one `isOn` is the constant false, and
/// nothing is left of the places that ask.
public enum Mutant: UInt8, Sendable, CaseIterable {
    // Raft
    case votesUnsynced = 1
    case acknowledgesUnsynced
    case asksForVotesUnsynced
    case votesTwice
    case votesForShorterLogs
    case commitsOldTerm
    case majorityOffByOne
    case lateAppendTruncates
    case lateSnapshotCutsLog
    case staleAcknowledgementCounts
    case readsWithoutQuorum
    case readsBeforeOwnCommit
    case heartbeatCommitsAll
    case appendCommitsAll
    // Log
    case logUnsynced
    case logReleasedEarly
    // Core
    case writesAgain
    case answersOtherTerm
    case readsBeforeApplied
    // Keyspace
    case appliedIndexApart
    case compactionDropsDeletion
    case historyRepeats
    case recentEventsSkipped
    // Leases
    case leaseForgetsTime
    case keepAliveForgotten
    // Raft's progress and members
    case progressUnsorted
    case windowOverflows
    case compactedProbeSent
    case eitherHalfCommits
    case changesAtOnce
    case removedStillVote
    // Damage and wrong states
    case tailForgotten
    case hashFollowsCompaction
    case anyHashDecides
    case revisionFalls
    // Watches
    case progressBeforeEvents
    case futureWatchBeginsNow
    case behindBeginsAgain
    // Leases of reads
    case leaseTooLong
    // What replicas have to agree on
    case rangeRevisionUnchecked
    case usersForgotten
    // Snapshots and scrubber
    case snapshotsOverlap
    case scrubEndsEarly
    case compactionOvertakesSnapshot
    // Addresses, service, repeated writes and defragmentation
    case updateIgnored
    case cutOffServesOn
    case asideServesOn
    case repeatsAtElection
    case priorityIgnored
    case defragmentDropsBacklog
    // Packed chunks
    case snapshotOmitsPacked
    // The cluster's version, and evidence about files
    case versionRaisedEarly
    case tornKeyspaceTrusted
    // Interrupted rounds, and partitions that last
    case readsBeforeResume = 54
    case readsAlwaysGather
    case deafLeaderStays
    // The core's own invariants
    case restsWhileBusy = 59
    case memberStaysRemote
    case announcementOutlivesProcess
    case joinTokenKept
    case retriedReadsStayQueued
    case lostWritesForgotten
    case deposedKeepsLeases
    case transferUnanswered
    case savedSnapshotUnmarked
    case windowSurvivesSnapshot
    case repairSnapshotReused
    case asideKeepsWrites
    case defragmentsWithoutPause
    case resumeIndexKept
    case snapshotKeepsMembers
    case divergentKeepsLeases
    // Deltas in entries
    case deltaFromOtherRevision
    case deltaBeforeGuard
    case deltaBeforeVersion
    // The write buffer
    case committingLayerUnread
    case deletionUncommitted
    case logReleasedPastCommit

    #if MUTANTS
        /// Set once, before anything runs. The text is looked for in released programs.
        nonisolated(unsafe) public static var active: Mutant?
        public static let marker = "built with MUTANTS"

        public static func isOn(_ mutant: Mutant) -> Bool { unsafe active == mutant }
    #else
        @inlinable @inline(__always) public static func isOn(_ mutant: Mutant) -> Bool { false }
    #endif
}
