/// Bugs above the store, put back one at a time to see that `cluster-fuzz` finds them:
/// docs/internals/mutants.md. Only a build with the flag `MUTANTS` has them. In every other one
/// `isOn` is the constant false.
public enum ClusterMutant: UInt8, Sendable, CaseIterable {
    // Nodes
    case restartNeedsServer = 101
    case rebootForgetsPods
    case restoreFreezesStatus
    case listKeepsDeletedPods
    // Clocks
    case clockStepLosesNodes
    case deadlineOnWallClock
    // Packets
    case staleAddressTrusted
    case startsBeforeRules
    case endpointsIgnoreReadiness
    // Limits
    case requestsNotCounted
    case quotaChargeForgotten
    case evictionNotCharged
    // Workloads
    case lostNodeFreesOrdinal
    case jobPodCountedAgain
    case statusAlwaysRewritten
    // Deletion
    case oneOwnerDecides
    case dependentsForgotten
    case claimInUseRemoved
    case boundVolumeReleased
    // Plugin hosts
    case listMissesDeletions
    case rejectionNotRetried
    // Containers that run once
    case lostRecordRunsAgain
    case startNotRecorded
    case prunedInitRunsAgain
    // Volumes and devices
    case unstageOvertakesStage
    case timeoutCountsAsRefusal
    case restartForgetsCalls
    case failedUnstageForgotten
    case failedSaveIgnored
    case podsShareOneQueue
    case fencedNodeStartsPods
    case startsWithoutDevice
    case deviceGivenTwice

    #if MUTANTS
        /// Set once, before anything runs. The text is looked for in released programs.
        nonisolated(unsafe) public static var active: ClusterMutant?
        public static let marker: String = "built with MUTANTS"

        public static func isOn(_ mutant: ClusterMutant) -> Bool { unsafe active == mutant }
    #else
        @inlinable @inline(__always)
        public static func isOn(_ mutant: ClusterMutant) -> Bool { false }
    #endif
}
