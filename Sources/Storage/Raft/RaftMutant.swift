/// Bugs of elections, member changes and conflicting logs, to put back as `Mutant` describes.
public enum RaftMutant: UInt8, Sendable, CaseIterable {
    case ownSyncCounts = 81
    case electionsKeepPace
    case forwardedReadsExpire
    case renewalNeedsQuickQuorum
    case learnerFedEarly
    case leaderTakesSnapshot
    case changeUnguarded
    case conflictUnnoticed
    case conflictForgotten

    #if MUTANTS
        /// Set once, before anything runs.
        nonisolated(unsafe) public static var active: RaftMutant?

        public static func isOn(_ mutant: RaftMutant) -> Bool { unsafe active == mutant }
    #else
        @inlinable @inline(__always)
        public static func isOn(_ mutant: RaftMutant) -> Bool { false }
    #endif
}
