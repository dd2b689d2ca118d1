import AgentCore
import Basics
import Documents
import Objects
import Resources
import Testing

/// Takes a pod through the agent's pure parts, from admission to removal.
struct PodRun {
    private var life: PodLifecycle
    private var now = MonotonicTime(nanoseconds: 1_000_000_000)
    private let wall: WallTime
    private var running: [String: RuntimeContainer] = [:]
    private var isRemoved = false

    static func check(_ pod: Object, wall: WallTime) {
        _ = PodAdmission.rejection(pod, isolation: .containers)
        _ = NodeFit(allocatable: ["cpu": 1, "pods": 1], others: [PodFootprint(pod)]).misfit(pod)
        _ = Eviction.storageExcess(PodUsage(pod))
        let facts = PodFacts(
            pod: pod, podIP: "10.0.0.2", hostIP: "10.0.0.1", nodeName: "n", allocatable: [:])
        for volume in pod.spec["volumes"]?.elements ?? [] {
            _ = try? VolumeFiles.make(volume, facts: facts, sources: sources(of: pod))
        }
        for container in pod.spec["containers"]?.elements ?? [] {
            _ = try? ContainerEnvironment(
                container: container, facts: facts, sources: sources(of: pod))
        }
        var run = PodRun(pod, wall: wall)
        for round in 0..<6 {
            run.perform(run.life.advance(now: run.now), probesSucceed: round < 2)
            _ = run.life.status(stored: pod.status, hostIP: "10.0.0.1", wall: wall)
            let wake = run.life.wake() ?? run.now
            run.now = min(max(wake, run.now), run.now.advanced(milliseconds: 1 << 36))
        }
        run.perform(run.life.objectRemoved(now: run.now), probesSucceed: true)
        #expect(run.isRemoved, "\(pod.json)")
    }

    private static func sources(of pod: Object) -> ConfigSources {
        let source = Object(kind: pod.kind, json: ["data": ["a": "AA==", "first": "AA=="]])
        let pairs = ConfigSources.references(of: pod).map { ($0, source) }
        return ConfigSources(Dictionary(pairs) { first, _ in first })
    }

    private init(_ pod: Object, wall: WallTime) {
        self.wall = wall
        life = PodLifecycle(
            PodDescription(pod), sandbox: nil, containers: [], status: pod.status, now: now,
            wall: wall)
    }

    private mutating func perform(_ first: [PodAction], probesSucceed: Bool) {
        var actions = first[...]
        for _ in 0..<200 {
            guard let action = actions.popFirst() else { return }
            switch action {
            case .prepareVolumes: actions += life.volumesPrepared(failure: nil, now: now)
            case .runSandbox: actions += life.sandboxStarted(ip: "10.0.0.2", now: now)
            case .stopSandbox: actions += life.sandboxStopped(now: now)
            case .startContainer(let name, let attempt):
                let id = "\(name)-\(attempt)"
                running[id] = RuntimeContainer(
                    id: id, sandbox: "s", name: name, attempt: attempt, image: "i",
                    state: .exited(code: 1, finishedAt: wall.rfc3339), startedAt: wall.rfc3339)
                actions += life.containerStarted(name, id: id, startedAt: wall.rfc3339, now: now)
                actions += life.postStartFinished(name, id: id, failure: nil, now: now)
            case .runHook(let name, let id, .preStop, _):
                actions += life.preStopFinished(name, id: id, failure: nil, now: now)
            case .stopContainer(let id, _):
                guard let ended = running.removeValue(forKey: id) else { continue }
                actions += life.containerExited(ended, now: now, wall: wall)
            case .probe(let name, let id, let kind, _):
                actions += life.probeFinished(
                    name, id: id, kind: kind, succeeded: probesSucceed, output: "", now: now)
            case .remove: isRemoved = true
            default: break
            }
        }
        Issue.record("the pod's lifecycle does not come to rest")
    }
}
