/// Bugs of the engine, put back one at a time to see that `cluster-fuzz` finds them:
/// docs/internals/mutants.md. Only a build with the flag `MUTANTS` has them. In every other one
/// `isOn` is the constant false.
package enum RewindMutant: UInt8, Sendable, CaseIterable {
    case listsRevertedWhole = 201
    case conflictsUnnamed
    case newerObjectsUnnamed
    case claimsGoWithOwner
    case scaleDownDeletesClaims
    case dependentsStayDeleted
    case ownersKeepOldUID
    case programsRewound
    case lockHandedBack
    case programsObjectsPruned
    case programsDeletionsUndone
    case deletedStateIsStale
    case statusForgotten
    case finishedJobRunsAgain
    case editorGetsNoVolume
    case anothersVolumeReturns
    case lostDataIgnored

    #if MUTANTS
        /// Set once, before anything runs.
        nonisolated(unsafe) package static var active: RewindMutant?

        package static func isOn(_ mutant: RewindMutant) -> Bool { unsafe active == mutant }
    #else
        package static func isOn(_ mutant: RewindMutant) -> Bool { false }
    #endif
}
