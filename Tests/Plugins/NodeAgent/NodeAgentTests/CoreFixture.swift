import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Resources
import Testing
import Views

/// A `NodeCore` in a shell that answers everything at once and with success, except for the calls
/// that a test holds and the chores.
struct CoreFixture {
    var core: NodeCore
    var now = MonotonicTime(nanoseconds: 1_000_000_000_000)
    /// The calls to drivers, and the starts of containers, as words such as `stage` and `start c`.
    var log: [String] = []
    var steps: [ContainerStart.Step] = []
    var events: [String] = []
    /// The signal of each eviction.
    var evictions: [String] = []
    /// Calls with these names get no answer until `answer`.
    var holds: Set<String> = []
    var held: [DriverRequest] = []
    var records: HoldingRecords
    var mounted: Set<String> = []
    /// What the runtime has, by uid.
    var found: [String: (PodSandbox, [RuntimeContainer])] = [:]
    var shown: [String: Object] = [:]
    var results: [String: [RuntimeContainer]] = [:]
    var node = Object(kind: .node, json: ["metadata": ["name": "node-1"]], revision: 1)
    /// The claims that a pod with `resourceClaims` has.
    var claims: [PreparedClaim] = []
    /// The name of an image volume that is never mounted.
    var missingImageVolume: String?
    /// What a claim named `local` leads to. Any other is a CSI volume with the claim's name.
    private let local = ClaimedVolume(path: "/storage/local", origin: .provisioned)
    private var timers: [AgentTimer: MonotonicTime] = [:]
    private var revision: Int64 = 100

    init(
        _ saved: NodeCore.SavedState = NodeCore.SavedState(), boot: String = "boot",
        offlineStart: OfflineStart = .safe, lists: Bool = true, usesImages: Bool = false
    ) {
        var settings = NodeCore.Settings(
            isolation: .containers, runtimeName: "test", bootID: boot, hostIP: "192.0.2.2")
        (settings.node.offlineStart, settings.usesImages) = (offlineStart, usesImages)
        let view = NodeView(allocatable: ["cpu": 1_000, "pods": 110])
        core = NodeCore(settings, node: view, saved: saved, now: now)
        (records, results) = (saved.holdings, saved.results)
        feed(.listing)
        if lists { feed(.listed(uids: [])) }
    }

    /// The agent that follows this one.
    func successor(boot: String = "boot", offlineStart: OfflineStart = .safe) -> CoreFixture {
        var saved = NodeCore.SavedState()
        (saved.pods, saved.holdings) = (shown.values.sorted { $0.uid < $1.uid }, records)
        saved.results = results
        var next = CoreFixture(saved, boot: boot, offlineStart: offlineStart, lists: false)
        if boot == "boot" { (next.mounted, next.found) = (mounted, found) }
        next.claims = claims
        return next
    }

    /// A pod whose container mounts these claims.
    static func pod(_ name: String, claims: [String] = [], more: JSON = [:], container: JSON = [:])
        -> Object
    {
        var main: JSON = ["name": "c", "image": "i"]
        for member in container.objectValue ?? JSONObject() { main[member.key] = member.value }
        main["volumeMounts"] = .array(claims.map { ["name": .string($0), "mountPath": "/v"] })
        var pod: Object = PodBuilder.pod(name, uid: name, containers: [main], more: more)
        pod.spec["volumes"] = .array(
            claims.map {
                ["name": .string($0), "persistentVolumeClaim": ["claimName": .string($0)]]
            })
        pod.revision = 1
        return pod
    }

    mutating func delete(_ name: String) {
        feed(.podGone(key: ResourceKind.pod.key(namespace: "default", name: name)))
    }

    mutating func pass(seconds: UInt64) {
        let end: MonotonicTime = now.advanced(milliseconds: seconds * 1_000)
        while let (timer, due) = timers.min(by: { $0.value < $1.value }), due <= end {
            timers[timer] = nil
            now = max(now, due)
            feed(.timer(timer))
        }
        now = end
    }

    /// Answers the oldest call that is held.
    mutating func answer(_ failure: DriverFailure? = nil) {
        let request: DriverRequest = held.removeFirst()
        feed(.answered(subject: request.subject, failure.map { .failure($0) } ?? carryOut(request)))
    }

    /// Returns the log, and empties it.
    mutating func take() -> [String] { exchange(&log, with: []) }

    mutating func feed(_ first: AgentInput) {
        var inputs: [AgentInput] = [first]
        while !inputs.isEmpty {
            let wall = WallTime(seconds: 1_800_000_000)
            for effect in core.step(inputs.removeFirst(), now: now, wall: wall) {
                inputs += perform(effect)
            }
            if let text: String = core.brokenInvariant() { Issue.record("\(text)") }
        }
    }

    private mutating func perform(_ effect: AgentEffect) -> [AgentInput] {
        switch effect {
        case .inspect(let pod):
            return [.inspected(pod, found[pod.uid]?.0, found[pod.uid]?.1 ?? [], health: [:])]
        case .findLeftovers: return [.leftovers(Set(found.keys))]
        case .readNode: return [.nodeRead(node)]
        case .writeStatus(var pod), .deletePod(var pod):
            revision += 1
            pod.revision = revision
            return [.written(uid: pod.uid, .written(pod))]
        case .setTimer(let timer, let due): timers[timer] = due
        case .work(let work, let pod): return perform(work, pod).map { .report(uid: pod.uid, $0) }
        case .call(let request):
            let name = String("\(request.call)".prefix { $0 != "(" })
            let calls = [
                "stage", "publish", "unpublish", "unstage", "prepareClaim", "unprepareClaim",
            ]
            if calls.contains(name) { log.append(name) }
            if case .allocate(_, let ids) = request.call { log += ids }
            guard holds.contains(name) else {
                return [.answered(subject: request.subject, carryOut(request))]
            }
            held.append(request)
        case .stopSandbox(let uid): return [.report(uid: uid, .sandboxStopped)]
        case .removeSandbox(let uid):
            found[uid] = nil
            return [.report(uid: uid, .sandboxRemoved)]
        case .event(let event, _): events.append(event.reason)
        case .show(let pod): shown[pod.uid] = pod
        case .forget(let pod): shown[pod.uid] = nil
        case .saveResults(let ended, let uid): results[uid, default: []] += ended
        case .shutdownDone: log.append("shut down")
        case .chore(.removeImage(let id)): log.append("remove \(id)")
        case .chore(let chore): log.append(String("\(chore)".prefix { $0 != "(" }))
        case .cancelImageWork: log.append("cancel")
        case .expireTokens: log.append("expire tokens")
        case .evicted(let signal): evictions.append(signal)
        case .showPressures, .startTimed: break
        case .interrupt, .admitted, .mirror, .dropSaved, .volumesTimed, .log: break
        }
        return []
    }

    private mutating func perform(_ work: PodWork, _ pod: PodSnapshot) -> [PodReport] {
        let uid: String = pod.uid
        switch work {
        case .resolveVolumes: return [.volumesResolved(.success(resolve(pod.withUsedVolumes)))]
        case .layOutVolumes:
            if let missingImageVolume { return [.imageMissing(volume: missingImageVolume)] }
            return [.volumesLaidOut(failure: nil)]
        case .readClaims: return [.claimsRead(.success(claims))]
        case .runSandbox:
            let sandbox = PodSandbox(
                id: uid, namespace: "default", name: uid, ip: "10.64.1.2", isReady: true)
            found[uid] = (sandbox, [])
            return [.sandboxStarted(.success(sandbox))]
        case .start(let step, let start):
            let (container, attempt) = (start.container, start.attempt)
            let id: String = "\(uid)\(container.isInit ? container.name : "")\(attempt)"
            steps.append(step)
            guard step == .run else {
                let progress: ContainerStart.Progress =
                    step == .create ? .created(id: id) : .done
                return [.startAdvanced(container: container.name, .success(progress))]
            }
            log.append("start \(uid)")
            let started = RuntimeContainer(
                id: id, sandbox: uid, name: container.name, attempt: attempt,
                image: "i", state: .running, startedAt: "2026-01-02T03:04:05Z")
            found[uid]?.1.append(started)
            return [.startAdvanced(container: container.name, .success(.running(started)))]
        case .stopContainer(_, let id, _):
            guard !holds.contains("stop"), var ended = found[uid]?.1.first(where: { $0.id == id })
            else { return [] }
            ended.state = .exited(code: 0, finishedAt: "2026-01-02T03:04:06Z")
            return [.containerExited(ended)]
        case .cleanUp: return [.cleanedUp]
        case .runHook, .probe, .resize: return []
        }
    }

    private func resolve(_ pod: Object) -> ResolvedVolumes {
        var resolved = ResolvedVolumes()
        for volume in CoreV1.Pod(pod).spec.volumes {
            resolved.claims[volume.name] = local
            guard volume.name != "local" else { continue }
            let name: JSON = .string(volume.name)
            let source: JSON = ["csi": ["driver": "disk.example", "volumeHandle": name]]
            let use = VolumeUse(
                volume, of: pod,
                claim: Object(kind: .persistentVolumeClaim, json: ["metadata": ["name": name]]),
                bound: Object(
                    kind: .persistentVolume, json: ["metadata": ["name": name], "spec": source]))
            resolved.mounts.append(use)
            resolved.claims[volume.name] = ClaimedVolume(path: use.path, origin: .mounted)
        }
        return resolved
    }

    private mutating func carryOut(_ request: DriverRequest) -> Result<DriverAnswer, DriverFailure>
    {
        records.apply(request.call, pod: request.pod)
        switch request.call {
        case .findMounts(let paths): return .success(.mounted(mounted.intersection(paths)))
        case .settle(let volume): return .success(.mounted(mounted.intersection([volume.target])))
        case .describeDriver: return .success(.driver(stages: true, attaches: true))
        case .awaitAttachment: return .success(.attached([:]))
        case .publish(let volume, _): mounted.insert(volume.target)
        case .unpublish(_, let path): mounted.remove(path)
        case .preferDevices(_, let available, _, _):
            return .success(.preferred(["unknown"] + available.reversed()))
        case .allocate, .prepareClaim: return .success(.encoded([]))
        default: break
        }
        return .success(.done)
    }
}
