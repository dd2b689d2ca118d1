import Basics
import Documents
import ObjectCache

/// What the checks remember of the past.
struct CheckMemory {
    struct Job {
        var succeededPods: Set<String> = []
        var succeededIndexes: Set<String> = []
        /// When its status got a start time, and how many terms the controllers had begun by then.
        var start: (time: MonotonicTime, terms: Int)?
    }

    var jobs: [String: Job] = [:]
    /// By the title and the final status.
    var finishedJobs: [[JSON]: Job] = [:]
    /// Healthy pods that a budget has lost, other than by eviction, and that its status may still
    /// count. By the budget's uid.
    var losses: [String: Int] = [:]
    /// The pod that is being evicted.
    var evicted: String?
    /// The pods that used a claim when its deletion was requested, by the claim's uid.
    var claimUsers: [String: [String]] = [:]
    /// The name of a claim that a user deleted before its pod had a node, by the pod's uid.
    var takenClaims: [String: String] = [:]
    /// The UIDs of the objects that users have created.
    var requested: Set<String> = []
    /// Every pod that there has been.
    var pods: Set<String> = []
    /// Pods that may run although the store has given their names to others: those from before a
    /// restore, those whose Node was deleted, and those of a live node that was declared dead.
    var abandoned: Set<String> = []
    /// The hosts from which the cluster may have taken a disk, for the same reasons.
    var unfenced: Set<String> = []
    /// The hosts that have failed to save a record, and so may not know of an earlier agent's call.
    var forgetful: Set<String> = []
    /// The pods with `restartPolicy: Never` whose main container has started.
    var started: Set<String> = []
    /// When a node's process or runtime last stopped or started.
    private(set) var lastDisturbance: MonotonicTime = MonotonicTime(nanoseconds: 0)
    /// The sum of the hosts' filter versions at the last check of all packets.
    var checkedFilters: Int = -1
    var faultsEnd: MonotonicTime = MonotonicTime(nanoseconds: 0)
    var lastWrite: String = ""
    var lastEvent: (time: MonotonicTime, object: CachedObject?) = (
        MonotonicTime(nanoseconds: 0), nil
    )

    mutating func disturb(_ now: MonotonicTime) { lastDisturbance = now }

    mutating func restored() {
        (abandoned, claimUsers) = (pods, [:])
        losses = losses.mapValues { _ in 1_000 }
    }
}
