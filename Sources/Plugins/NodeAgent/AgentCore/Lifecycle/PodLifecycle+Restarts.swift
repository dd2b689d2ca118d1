import Basics
import Documents
import Objects
import Views

/// Whether a container may run again. The stored status and the restart policy decide first. The
/// runtime comes second, because its records can be pruned or lost.
extension PodLifecycle {
    static let unknownReason: String = "ContainerStatusUnknown"

    /// The action of the first restart rule that matches.
    static func ruleAction(_ record: ContainerRecord, after termination: Termination) -> String? {
        CoreV1.Container(record.description.json).restartPolicyRules.first { rule in
            let isListed: Bool = rule.exitCodes.values.contains(Int64(termination.code))
            return isListed == (rule.exitCodes.operator == "In")
        }?.action
    }

    func restarts(_ record: ContainerRecord, after termination: Termination) -> Bool {
        if record.description.isEphemeral { return false }
        if record.description.isSidecar || record.isOutdated { return true }
        if Self.ruleAction(record, after: termination) != nil { return true }
        switch pod.restartPolicy(of: record.description) {
        case .never: return false
        // A container that is stopped for a failed probe may well exit with 0.
        case .onFailure: return termination.code != 0 || record.isUnhealthy
        case .always: return !record.description.isInit || termination.code != 0
        }
    }

    /// The containers that have ended for good, as a runtime would list them. A container that the
    /// agent stops with its pod is not among them, because its exit code is not its result.
    func results() -> [RuntimeContainer] {
        guard !wasOver, failure == nil, !pod.isBeingDeleted else { return [] }
        return records.compactMap { record in
            guard let end: Termination = record.termination, !end.containerID.isEmpty,
                !restarts(record, after: end),
                (record.description.isMain && !pod.mayRestartAll) || isOver
            else { return nil }
            var result = RuntimeContainer(
                id: end.containerID, sandbox: pod.uid, name: record.name,
                attempt: record.restartCount, image: record.image,
                state: .exited(code: end.code, finishedAt: end.finishedAt), startedAt: end.startedAt
            )
            (result.reason, result.terminationMessage) = (end.reason, end.message)
            result.imageID = record.imageID
            return result
        }
    }

    /// A new sandbox runs the init containers again. A pod that may repeat nothing fails instead.
    mutating func prepareForNewSandbox() {
        guard !isEnding else { return }
        let isInitSpent: Bool = records.contains {
            $0.description.isRegularInit && $0.termination != nil
        }
        if isInitSpent, pod.all.allSatisfy({ $0.isSidecar || pod.runsOnce($0) }) {
            failure = (
                "SandboxLost", "The pod's sandbox is gone, and its init containers run only once"
            )
            return
        }
        for index in records.indices where records[index].description.isInit {
            reinitialize(index)
            // A kubelet removes the init containers here, and has started only the first one again
            // before it forgets their counts.
            records[index].countsAnew = index > 0
        }
    }

    private mutating func reinitialize(_ index: Int) {
        guard let termination: Termination = records[index].termination else { return }
        records[index].lastTermination = termination
        let reason: String =
            records[index].description.isInit ? "PodInitializing" : "ContainerCreating"
        records[index].state = .waiting(reason: reason, message: "")
    }

    // MARK: Adoption

    /// Finds out where an earlier agent left each container.
    mutating func adopt(
        _ containers: [RuntimeContainer], stored status: CoreV1.PodStatus, begun: Set<String>,
        stops: [String: StopCause], now: MonotonicTime, wall: WallTime
    ) {
        let shown: [CoreV1.ContainerStatus] =
            status.initContainerStatuses + status.containerStatuses
            + status.ephemeralContainerStatuses
        for index in records.indices {
            let name: String = records[index].name
            let stored: JSON = shown.first { $0.name == name }?.json ?? .null
            let attempts: [RuntimeContainer] = containers.filter { $0.name == name }
            let shownCount = Int(max(0, Int32(clamping: stored["restartCount"]?.intValue ?? 0)))
            if records[index].description.isInit, let attempt = Self.attempt(stored, in: attempts) {
                records[index].uncountedRestarts = max(0, attempt - shownCount)
            }
            let count: Int = shownCount + records[index].uncountedRestarts
            records[index].restartCount = count
            records[index].hasRun = !Self.containerID(in: stored).isEmpty
            let end: Termination? = Self.end(shownBy: stored)
            let wasBegun: Bool = begun.contains(name) && !ClusterMutant.isOn(.startNotRecorded)
            // A start that was cut off may have run the command, or may yet do so.
            guard let last: RuntimeContainer = attempts.last, last.state != .created || !wasBegun,
                last.state == .running || last.attempt >= count || end == nil
            else {
                records[index].resume(stops[Self.containerID(in: stored)])
                recall(index, stored, end: end, wasBegun: wasBegun)
                continue
            }
            adopt(
                last, after: attempts.dropLast().last, at: index, stored, cause: stops[last.id],
                now: now, wall: wall)
        }
        isRestartingAll =
            status.conditions.contains { $0.type == "AllContainersRestarting" }
            || records.contains { record in
                record.termination.flatMap { Self.ruleAction(record, after: $0) }
                    == "RestartAllContainers"
            }
        if wasOver || failure != nil || pod.isBeingDeleted { isRestartingAll = false }
        if !ClusterMutant.isOn(.prunedInitRunsAgain) { completePassedInitContainers() }
        if sandbox != .done { prepareForNewSandbox() }
        for index in records.indices where records[index].containerID.isEmpty {
            records[index].containerID = records[index].termination?.containerID ?? ""
        }
    }

    /// The runtime's number for the attempt that a status shows. Nil without a record to tell by.
    private static func attempt(_ stored: JSON, in attempts: [RuntimeContainer]) -> Int? {
        func number(_ json: JSON?) -> Int? {
            attempts.first { $0.id == containerID(in: json ?? .null) }?.attempt
        }
        return number(stored) ?? number(stored.path("lastState", "terminated")).map { $0 + 1 }
    }

    /// The runtime has the container's latest attempt.
    private mutating func adopt(
        _ last: RuntimeContainer, after previous: RuntimeContainer?, at index: Int, _ stored: JSON,
        cause: StopCause?, now: MonotonicTime, wall: WallTime
    ) {
        let earlier: Termination? = Termination(stored.path("lastState", "terminated"))
        let isShown: Bool = last.attempt == records[index].restartCount
        records[index].lastTermination =
            previous.flatMap { Self.termination(of: $0, wall: wall) }
            ?? (isShown && earlier?.containerID != last.id ? earlier : nil)
        records[index].restartCount = max(records[index].restartCount, last.attempt)
        records[index].containerID = last.id
        records[index].image = last.image
        records[index].imageID = last.imageID
        records[index].resume(cause)
        switch last.state {
        case .created: break
        case .running where sandbox != .done:
            // Starting the next sandbox kills it.
            records[index].hasRun = true
            records[index].state = .terminated(
                Termination(
                    code: 137, reason: "Error", finishedAt: wall.rfc3339, containerID: last.id))
        case .running:
            records[index].run(
                id: last.id, startedAt: Self.seconds(last.startedAt), now: now,
                wasStarted: stored["started"]?.boolValue ?? false)
            records[index].resume(cause)
            if stored["ready"]?.boolValue == true { records[index].probes[.readiness]?.assume() }
        case .exited, .lost:
            records[index].hasRun = true
            let result: Termination? =
                isShown && last.state == .lost
                ? Termination(stored.path("state", "terminated")) : nil
            guard let termination = result ?? Self.termination(of: last, wall: wall) else { return }
            records[index].state = .terminated(termination)
            // An earlier agent had decided to run it again, for a cause that its end does not show:
            // a new sandbox, a failed probe, or a restart of all containers.
            if earlier?.containerID == last.id, stored.path("state", "waiting") != nil,
                !restarts(records[index], after: termination)
                    || Self.ruleAction(records[index], after: termination) == "RestartAllContainers"
            {
                reinitialize(index)
            }
        }
    }

    /// The runtime has lost the container's latest attempt, or there has been none.
    private mutating func recall(
        _ index: Int, _ stored: JSON, end shown: Termination?, wasBegun: Bool
    ) {
        let isInit: Bool = records[index].description.isInit
        if ClusterMutant.isOn(isInit ? .prunedInitRunsAgain : .lostRecordRunsAgain) { return }
        records[index].lastTermination = Termination(stored.path("lastState", "terminated"))
        guard let end: Termination = shown ?? (wasBegun ? Self.unknownEnd(stored) : nil) else {
            return
        }
        records[index].hasRun = true
        if restarts(records[index], after: end) {
            records[index].lastTermination = end
        } else {
            records[index].state = .terminated(end)
            records[index].imageID = stored["imageID"]?.stringValue ?? ""
        }
    }

    /// A container starts only after the init containers before it, whatever is left of those.
    private mutating func completePassedInitContainers() {
        for (index, record) in records.enumerated()
        where record.description.isRegularInit && !record.isActive && record.termination?.code != 0
        {
            let later = records[(index + 1)...].filter { !$0.description.isEphemeral }
            let isUnknown: Bool = record.termination?.reason == Self.unknownReason
            guard later.contains(where: { $0.runningID != nil || (isUnknown && $0.hasRun) }) else {
                continue
            }
            if record.lastTermination?.reason == Self.unknownReason {
                records[index].lastTermination = nil
            }
            records[index].hasRun = true
            records[index].state = .terminated(
                Termination(code: 0, reason: "Completed", finishedAt: ""))
        }
    }

    /// How the attempt that a status shows has ended, if the runtime no longer has it. Nil if the
    /// container was waiting to start.
    private static func end(shownBy stored: JSON) -> Termination? {
        if let termination = Termination(stored.path("state", "terminated")) { return termination }
        // During its postStart hook, a container is shown as waiting, but with its own id.
        let id: String = containerID(in: stored)
        let isInHook: Bool =
            stored.path("state", "waiting", "reason") == "ContainerCreating" && !id.isEmpty
            && id != containerID(in: stored.path("lastState", "terminated") ?? .null)
        return isInHook || stored.path("state", "running") != nil ? unknownEnd(stored) : nil
    }

    private static func unknownEnd(_ stored: JSON) -> Termination {
        Termination(
            code: 137, reason: unknownReason, message: "The runtime has no record of the container",
            startedAt: stored.path("state", "running", "startedAt")?.stringValue ?? "",
            finishedAt: "", containerID: containerID(in: stored))
    }

    /// Without the runtime's scheme.
    fileprivate static func containerID(in json: JSON) -> String {
        let text: String = json["containerID"]?.stringValue ?? ""
        return text.firstRange(of: "://").map { String(text[$0.upperBound...]) } ?? text
    }
}

extension Termination {
    /// Reads the `terminated` state of a container's status.
    fileprivate init?(_ json: JSON?) {
        guard let json, !json.isNull else { return nil }
        self.init(
            code: Int32(clamping: json["exitCode"]?.intValue ?? 0), reason: json.string("reason"),
            message: json.string("message"), startedAt: json.string("startedAt"),
            finishedAt: json.string("finishedAt"), containerID: PodLifecycle.containerID(in: json))
    }
}
