public import Basics
public import Documents
import Objects
public import PodRules
import Resources
import Views

/// The life of one pod on this node: what was wanted and what was seen go in, actions come out.
/// Pure: time is an argument, and the shell does what the actions say.
public struct PodLifecycle: Sendable {
    enum Step: Sendable, Hashable {
        case idle
        case underWay
        case done
        case failed(message: String, retryAt: MonotonicTime)
    }

    public internal(set) var pod: PodDescription
    public internal(set) var records: [ContainerRecord]
    public internal(set) var podIP = ""
    /// The second address in a dual-stack cluster, or empty.
    public internal(set) var podIPv6: String = ""
    /// When the agent accepted the pod, RFC 3339.
    public internal(set) var startTime: String
    var volumes = Step.idle
    /// When volumes made of API data are next compared with it; nil without such volumes.
    var volumesDue: MonotonicTime?
    public var isRefreshingVolumes = false
    /// The volumes that only ephemeral containers use come second, and hold up no other container.
    var debugVolumes: Step = .idle
    /// Those that the last attempt at them was for, and those that are there.
    var askedDebugVolumes: Set<String> = []
    var readyDebugVolumes: Set<String> = []
    var sandbox = Step.idle
    /// The sandbox has died, and no event has said so yet.
    var isSandboxLossNews: Bool = false
    /// Whether the sandbox, once up, is being or has been taken down.
    var sandboxStop = Step.idle
    var startedAt: MonotonicTime
    /// The object is gone from the store.
    var isRemoved = false
    /// A pod that was over before this agent saw it; its status stays as it stands.
    public internal(set) var wasOver = false
    /// Why the whole pod failed, for example `DeadlineExceeded`.
    public var failure: (reason: String, message: String)?
    var hasFinished = false
    /// Why the node will not run the pod, and when it fails for that.
    public var rejection: (error: RuntimeError, due: MonotonicTime)?
    /// Set by an eviction.
    var graceSecondsMax: Int64 = .max
    /// The node ends the pod for a reason of its own: pressure, or its shutdown.
    var isDisrupted: Bool = false
    /// A `RestartAllContainers` rule has matched, and containers are being stopped.
    var isRestartingAll: Bool = false
    /// Containers that are being restarted, by index. As with a kubelet, the status shows
    /// them until their successors have started or failed to.
    var replaced: [Int: ContainerRecord] = [:]
    public var allocated: PodSize
    public var actuated: PodSize
    var resizing: Step = .idle
    var resizeMisfit: NodeFit.Misfit?
    /// The size that did not fit, and since when the pod has been waiting for room.
    var refused: (size: PodSize, since: MonotonicTime)?
    var resizeFailure: String?
    /// The scheme of container ids in the status.
    public var runtimeName: String = "martlet"
    public var features: RuntimeFeatures = RuntimeFeatures()
    /// Failed steps in a row, for their back-off.
    var stepFailures: Int = 0
    var volumePullFailures: Int = 0
    var advancedAt: MonotonicTime?
    public var endingSince: MonotonicTime?
    /// How long the pod had been active before this agent saw it.
    private var earlierSeconds: Int64 = 0

    /// `observed` and `containers` are what the runtime still has of the pod, and `status` is what
    /// the store shows. `begun` names the run-once containers that an earlier agent began to start,
    /// and `stops` has the ids of those that it began to stop for a restart.
    public init(
        _ pod: PodDescription, sandbox observed: PodSandbox?, containers: [RuntimeContainer],
        status: JSON, begun: Set<String> = [], stops: [String: StopCause] = [:],
        now: MonotonicTime, wall: WallTime
    ) {
        self.pod = pod
        startedAt = now
        startTime = status["startTime"]?.stringValue ?? wall.rfc3339
        records = pod.all.map { ContainerRecord($0) }
        actuated = observed == nil ? pod.size : pod.size.reported(in: CoreV1.PodStatus(status))
        allocated = actuated
        wasOver = Self.isFinal(CoreV1.PodStatus(status).phase)
        if let reason: String = status["reason"]?.stringValue, Self.ownReasons.contains(reason) {
            // An earlier agent began to end the pod.
            failure = (reason, CoreV1.PodStatus(status).message)
        }
        if let began = WallTime(rfc3339: startTime) {
            earlierSeconds = wall.seconds.saturatingSubtract(began.seconds).boundedSeconds
        }
        if let observed {
            podIP = observed.ip
            podIPv6 = observed.ipv6
            if observed.isReady { sandbox = .done }
            isSandboxLossNews = !observed.isReady && !wasOver
        }
        adopt(
            containers, stored: CoreV1.PodStatus(status), begun: begun, stops: stops, now: now,
            wall: wall)
    }

    /// The reasons with which an agent fails a pod whose containers may still run.
    private static let ownReasons: Set<String> = [
        "Evicted", "Terminated", "DeadlineExceeded", "SandboxLost", "UnsupportedField",
        RuntimeError.attachmentLimit,
    ]

    /// The names of the volumes that the work under way is for.
    var wantedVolumes: Set<String> {
        if volumes == .underWay { return pod.usedVolumes.subtracting(pod.debugVolumes) }
        return pod.usedVolumes
    }

    public static func isFinal(_ phase: String) -> Bool {
        phase == "Succeeded" || phase == "Failed"
    }

    static func termination(of container: RuntimeContainer, wall: WallTime) -> Termination? {
        switch container.state {
        case .created, .running: return nil
        case .exited(let code, let finishedAt):
            let plain: String = code == 0 ? "Completed" : "Error"
            return Termination(
                code: code, reason: container.reason.isEmpty ? plain : container.reason,
                message: container.terminationMessage, startedAt: seconds(container.startedAt),
                finishedAt: seconds(finishedAt), containerID: container.id)
        case .lost:
            return Termination(
                code: 255, reason: "Unknown", startedAt: seconds(container.startedAt),
                finishedAt: wall.rfc3339, containerID: container.id)
        }
    }

    /// The API shows whole seconds.
    static func seconds(_ time: String) -> String {
        guard let dot = time.firstIndex(of: ".") else { return time }
        return time[..<dot] + "Z"
    }

    /// Whether the object has left the store.
    public var isObjectGone: Bool { isRemoved }

    public func index(_ name: String) -> Int? { records.firstIndex { $0.name == name } }

    /// When `advance` is to be called again without another input; nil for never.
    public func wake() -> MonotonicTime? {
        var times: [MonotonicTime?] = []
        for record in records where record.runningID != nil {
            for (kind, probe) in record.probes where !probe.isInFlight {
                if kind == .readiness || !record.isStopping { times.append(probe.due) }
            }
        }
        if !isEnding {
            if case .failed(_, let retryAt) = volumes { times.append(retryAt) }
            if case .failed(_, let retryAt) = debugVolumes { times.append(retryAt) }
            if case .failed(_, let retryAt) = sandbox { times.append(retryAt) }
            for record in records where !record.isActive {
                times += [record.retryAt, record.pullBackOffAt]
            }
            if case .failed(_, let retryAt) = resizing { times.append(retryAt) }
            times += [deadline, rejection?.due]
        }
        if keepsVolumesCurrent { times.append(volumesDue) }
        // What was already due at the last `advance` waits for an input, not for the clock.
        let last: MonotonicTime = advancedAt ?? MonotonicTime(nanoseconds: 0)
        return times.compactMap { $0 }.filter { $0 > last }.min()
    }

    var deadline: MonotonicTime? {
        pod.activeDeadlineSeconds.map {
            startedAt.advanced(
                milliseconds: $0.saturatingSubtract(earlierSeconds).secondsAsMilliseconds)
        }
    }
}
