public import Basics

/// How a container ended.
public struct Termination: Sendable, Hashable {
    public var code: Int32
    public var reason: String
    public var message: String
    public var startedAt: String
    public var finishedAt: String
    public var containerID: String

    public init(
        code: Int32, reason: String, message: String = "", startedAt: String = "",
        finishedAt: String, containerID: String = ""
    ) {
        self.code = code
        self.reason = reason
        self.message = message
        self.startedAt = startedAt
        self.finishedAt = finishedAt
        self.containerID = containerID
    }
}

/// Why the agent stops a container whose pod goes on. Neither the runtime nor the status tells.
public enum StopCause: String, Sendable, Hashable {
    case unhealthy, outdated, hookFailed
}

/// One container of a pod as the lifecycle knows it.
public struct ContainerRecord: Sendable, Hashable {
    public enum State: Sendable, Hashable {
        case waiting(reason: String, message: String)
        case starting
        case running(id: String, startedAt: String)
        case terminated(Termination)
    }

    /// A stop that is under way: the preStop hook, the wait for the container's turn, the signal.
    struct Stop: Sendable, Hashable {
        enum Phase: Sendable, Hashable { case inHook, waiting, signalled }

        var phase: Phase
        var graceSeconds: Int64
        /// When the grace period began.
        var since: MonotonicTime
        /// What is left after the signal, however long the hook or the wait has taken.
        var secondsMin: Int64
    }

    public var description: ContainerDescription
    public var state: State = .waiting(reason: "ContainerCreating", message: "")
    public var lastTermination: Termination?
    /// Starts after the first; also the number of the current or next attempt's log.
    public var restartCount = 0
    /// The part of `restartCount` that the status leaves out.
    var uncountedRestarts: Int = 0
    /// The status counts from zero again at the next start.
    var countsAnew: Bool = false
    /// Whether a container was ever started, so that the next start is a restart.
    public var hasRun = false
    public var containerID = ""
    /// Not started again before this.
    public var retryAt: MonotonicTime?
    /// Restarts in a row, for the back-off.
    public var backoffStep = 0
    public var startedAt: MonotonicTime?
    var stop: Stop?
    /// Stopped for a failed probe.
    var isUnhealthy: Bool = false
    /// Stopped for a new image or size; it restarts whatever the policy.
    var isOutdated: Bool = false
    /// Its postStart hook has not succeeded.
    var isAwaitingHook: Bool = false
    var hasFailedHook: Bool = false
    /// The image of the current or last attempt.
    var image: String
    var imageID: String = ""
    var pullFailures: Int = 0
    /// When `ErrImagePull` gives way to `ImagePullBackOff`.
    var pullBackOffAt: MonotonicTime?
    /// Whether the startup probe, if any, has succeeded.
    public var isStarted = false
    public var probes: [Probe.Kind: ProbeState] = [:]

    public init(_ description: ContainerDescription) {
        self.description = description
        image = description.image
    }

    public var name: String { description.name }

    public var isStopping: Bool { stop != nil }

    /// A shell saves it before it stops the container, for `SavedState.stops`.
    package var stopCause: StopCause? {
        isOutdated ? .outdated : isUnhealthy ? .unhealthy : hasFailedHook ? .hookFailed : nil
    }

    mutating func resume(_ cause: StopCause?) {
        (isUnhealthy, isOutdated) = (cause == .unhealthy, cause == .outdated)
        hasFailedHook = cause == .hookFailed && runningID != nil
        isAwaitingHook = hasFailedHook
    }

    public var runningID: String? {
        if case .running(let id, _) = state { return id }
        return nil
    }

    public var isActive: Bool {
        switch state {
        case .starting, .running: true
        case .waiting, .terminated: false
        }
    }

    public var termination: Termination? {
        if case .terminated(let termination) = state { return termination }
        return nil
    }

    public var isReady: Bool {
        if description.isEphemeral { return false }
        if description.isInit, !description.isSidecar { return termination?.code == 0 }
        // A terminating pod stays ready while it serves, so that Services can drain it.
        guard runningID != nil, isStarted, !isUnhealthy, !isAwaitingHook else {
            return false
        }
        return probes[.readiness].map { $0.verdict == true } ?? true
    }

    /// Enters the running state.
    public mutating func run(
        id: String, startedAt text: String, now: MonotonicTime, wasStarted: Bool = false
    ) {
        state = .running(id: id, startedAt: text)
        containerID = id
        hasRun = true
        retryAt = nil
        startedAt = now
        stop = nil
        (isUnhealthy, hasFailedHook) = (false, false)
        pullFailures = 0
        isStarted = wasStarted || description.startupProbe == nil
        probes = [:]
        if !isStarted { probes[.startup] = make(description.startupProbe, now) }
        if isStarted { beginProbes(now) }
    }

    /// Readiness and liveness are asked only after the startup.
    public mutating func beginProbes(_ now: MonotonicTime) {
        probes[.startup] = nil
        let begin = startedAt ?? now
        probes[.readiness] = make(description.readinessProbe, begin)
        probes[.liveness] = make(description.livenessProbe, begin)
    }

    private func make(_ probe: Probe?, _ now: MonotonicTime) -> ProbeState? {
        probe.map { ProbeState($0, startedAt: now) }
    }

    static let backoffFirstMilliseconds: UInt64 = 10_000
    static let backoffMaxMilliseconds: UInt64 = 300_000
    /// A container that ran this long starts its back-off anew.
    static let backoffResetMilliseconds: UInt64 = 600_000

    /// Upstream's: the first restart at once, then 10 s doubling to 300 s after each end.
    public mutating func nextBackoffMilliseconds(now: MonotonicTime) -> UInt64 {
        if let startedAt, now.milliseconds(since: startedAt) >= Self.backoffResetMilliseconds {
            backoffStep = 0
        }
        defer { backoffStep += 1 }
        return Self.backoffMilliseconds(step: backoffStep)
    }

    static func backoffMilliseconds(step: Int) -> UInt64 {
        guard step > 0 else { return 0 }
        return min(backoffFirstMilliseconds << UInt64(min(step - 1, 10)), backoffMaxMilliseconds)
    }
}
