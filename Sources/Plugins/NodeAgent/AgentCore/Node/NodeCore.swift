package import Basics
package import Objects
import PodRules
package import Resources

/// A node's agent without IO, clock or randomness: it owns the state of every pod, with its
/// volumes, claims, devices and images. The real agent and the simulated one feed it and carry
/// out its effects.
package struct NodeCore: Sendable {
    package struct Settings: Sendable {
        /// Nil for a node that runs nothing, and so has no field to refuse or to warn of.
        package var isolation: RuntimeIsolation?
        /// The scheme of container ids in statuses.
        package var runtimeName: String
        /// What was mounted or prepared under another boot id is gone.
        package var bootID: String
        package var hostIP: String
        package var hostIPv6: String = ""
        package var node: NodeSettings = NodeSettings()
        /// Whether containers come from images, and have storage of their own that can be limited.
        package var usesImages: Bool = false
        /// False lets pods start without the devices that they ask for.
        package var givesDevices: Bool = true
        /// Changes of a status within this time share one write.
        package var statusDelay: Duration = .zero

        package init(
            isolation: RuntimeIsolation?, runtimeName: String, bootID: String, hostIP: String
        ) {
            (self.isolation, self.runtimeName) = (isolation, runtimeName)
            (self.bootID, self.hostIP) = (bootID, hostIP)
        }
    }

    /// What earlier agents have left on the node's disk.
    package struct SavedState: Sendable {
        /// With the status that the agent last gave them.
        package var pods: [Object] = []
        /// The run-once containers whose start has begun, by their pod's uid.
        package var begun: [String: Set<String>] = [:]
        /// The containers whose stop for a restart has begun, by their pod's uid and their ids.
        package var stops: [String: [String: StopCause]] = [:]
        /// The containers that have ended for good, by their pod's uid.
        package var results: [String: [RuntimeContainer]] = [:]
        package var holdings: HoldingRecords = HoldingRecords()
        /// The resources that device plugins have registered.
        package var deviceResources: Set<String> = []

        package init() {}
    }

    /// A pod that the node has taken up.
    struct Entry: Sendable {
        enum Write: Sendable { case idle, scheduled, underWay(isDeletion: Bool) }
        enum Teardown: Sendable { case stopping, releasing, cleaning }

        /// As last seen in the store.
        var object: Object
        var lifecycle: PodLifecycle
        var footprint: PodFootprint
        let isStatic: Bool
        /// It comes from the node's disk and does not run, and no server has shown it since.
        var isUnconfirmed: Bool = false
        var setup: VolumeSetup?
        /// By name: exactly the containers whose state is `starting`.
        var starts: [String: ContainerStart] = [:]
        var teardown: Teardown?
        var health: PodHealth = [:]
        /// The resources whose devices its status showed when it was taken up.
        var shownResources: Set<String> = []
        var timer: MonotonicTime?
        var write: Write = .idle
        var writeFailures: Int = 0
        /// Nothing runs any more: after the last status the object goes.
        var isLeaving: Bool = false
        var isForgetting: Bool = false
        /// What a restore has made of it. It gets a new lifecycle when no work is under way.
        var successor: Object?
    }

    /// What is left of a pod that the node has not taken up, while it is removed.
    struct Discard: Sendable {
        /// The pod has come back, and is taken up afterwards.
        var successor: Object?
        /// A skipped pod, whose object is deleted afterwards.
        var doomed: Object?
    }

    let settings: Settings
    var node: NodeView
    var pods: [String: Entry] = [:]
    var uidOfKey: [Bytes: String] = [:]
    var roster: PodRoster = PodRoster()
    var holdings: Holdings
    var pulls: ImagePulls
    var sweep: Sweep?
    var pressure: Pressure
    /// Nil while no pod has a token.
    var tokenClocks: TokenClocks?
    var deviceResources: Set<String>
    var admissions: Admissions = Admissions()
    var discards: [String: Discard] = [:]
    /// Skipped pods of which only the object is left to delete, by uid.
    var doomed: [String: Object] = [:]

    /// Until the first list, the pods of an earlier agent, and which of them were taken up.
    var savedPods: [Object]
    var resumed: Set<String> = []
    var begun: [String: Set<String>]
    var stops: [String: [String: StopCause]]
    /// Those of `SavedState`, and those that this agent has saved since.
    var results: [String: [RuntimeContainer]]
    /// The uids in the first list, until the leftovers are known.
    var firstList: Set<String> = []
    /// Whether every manifest of a static pod could be read at the last attempt.
    var knowsStaticPods: Bool = false
    /// Static pods of an earlier agent, whose manifests may be among those not read.
    var sparedOrphans: Set<String> = []
    var shutdown: Shutdown?
    private var isStopping: Bool = false

    // These last for one step.
    var now: MonotonicTime
    var wall: WallTime = WallTime(seconds: 0)
    var effects: [AgentEffect] = []
    /// The pods whose volumes may be able to go on.
    var dueSetups: [String] = []
    /// A pod has ended or changed its size since the deferred resizes were last tried.
    var mayHaveRoom: Bool = false

    /// The first step also returns the effects of the start, so feed it an input at once.
    package init(_ settings: Settings, node: NodeView, saved: SavedState, now: MonotonicTime) {
        (self.settings, self.node, self.now) = (settings, node, now)
        (savedPods, begun, deviceResources) = (saved.pods, saved.begun, saved.deviceResources)
        (stops, results) = (saved.stops, saved.results)
        pulls = ImagePulls(now: now)
        pressure = Pressure(monitor: PressureMonitor(settings.node))
        holdings = Holdings(
            saved.holdings, bootID: settings.bootID,
            trustsSavedAttachments: settings.node.offlineStart == .all
                || ClusterMutant.isOn(.fencedNodeStartsPods), now: now)
        effects = [
            .setTimer(.firstList, now.advanced(milliseconds: PodRoster.firstListMilliseconds))
        ]
    }

    /// Takes one input, and returns what is to be done about it. `now` must never go back.
    package mutating func step(_ input: AgentInput, now: MonotonicTime, wall: WallTime)
        -> [AgentEffect]
    {
        guard !isStopping else { return [] }
        (self.now, self.wall, holdings.now, pulls.now) = (now, wall, now, now)
        watchOwnClock()
        handle(input)
        continueShutdown()
        while !holdings.outputs.isEmpty || !pulls.outputs.isEmpty || !dueSetups.isEmpty
            || mayHaveRoom
        {
            for output in exchange(&holdings.outputs, with: []) { handle(output) }
            for output in exchange(&pulls.outputs, with: []) { handle(output) }
            for uid in exchange(&dueSetups, with: []) { continueSetup(of: uid) }
            if exchange(&mayHaveRoom, with: false) { retryResizes() }
        }
        beginDueSweep()
        return exchange(&effects, with: [])
    }

    /// The pods that the node has taken up, as last seen in the store, by uid.
    package var objects: [String: Object] { pods.mapValues(\.object) }

    /// Nil for a pod that the node has not taken up.
    package func snapshot(of uid: String) -> PodSnapshot? {
        pods[uid].map {
            PodSnapshot(
                object: $0.object, lifecycle: $0.lifecycle,
                usesAllVolumes: settings.isolation == .unprivileged)
        }
    }

    /// The pod whose values a step with this input would read, for a shell that blames crashes.
    package func subject(of input: AgentInput) -> Object? {
        switch input {
        case .pod(let pod): pods[pod.uid] == nil ? nil : pod
        case .inspected(let pod, _, _, _): pod
        case .report(let uid, _), .timer(.pod(let uid)), .timer(.status(let uid)): pods[uid]?.object
        default: nil
        }
    }

    private mutating func handle(_ input: AgentInput) {
        switch input {
        case .listing: roster.beginList(known: pods.keys)
        case .pod(let pod): observe(pod)
        case .podGone(let key): podGone(key)
        case .listed(let uids): listed(uids)
        case .staticPods(let all, let isComplete): takeStatic(all, isComplete: isComplete)
        case .node(let view): node = view
        case .devices(let known, let offers): (deviceResources, holdings.offers) = (known, offers)
        case .upkeepDue(let volume):
            guard let entry: Entry = pods[volume.pod.uid], entry.teardown == nil else { return }
            holdings.maintain(volume, pod: volume.pod.uid)
        case .timer(.firstList): resumeSaved()
        case .timer(.pod(let uid)):
            pods[uid]?.timer = nil
            apply(uid) { lifecycle, now, _ in lifecycle.advance(now: now) }
        case .timer(.status(let uid)): statusDue(uid)
        case .timer(.holding(let subject)): holdings.run(subject)
        case .hostShuttingDown(let grace, let critical): beginShutdown(grace, critical: critical)
        case .timer(.pulls): pulls.advance()
        case .timer(.tokens): sampleToken()
        case .timer(.shutdown): break
        case .stopping: isStopping = true
        case .inspected(let pod, let sandbox, let containers, let health):
            admit(pod, sandbox, containers, health: health)
        case .skipped(let pod): if pod.isBeingDeleted { discard(pod.uid, deleting: pod) }
        case .leftovers(let found): removeOrphans(found)
        case .nodeRead(let object): nodeRead(object)
        case .written(let uid, let outcome): written(uid, outcome)
        case .answered(let subject, let result):
            holdings.answered(subject, result)
            if ClusterMutant.isOn(.podsShareOneQueue) {
                for uid in pods.keys.sorted() { reconsider(uid) }
            }
        case .report(let uid, let report): handle(report, of: uid)
        case .nodeReport(let report): handle(report)
        }
    }

    private mutating func handle(_ output: Holdings.Output) {
        switch output {
        case .call(let request): effects.append(.call(request))
        case .timer(let subject, let time):
            effects.append(.setTimer(.holding(subject: subject), time))
        case .finished(let uid, let failure):
            resumeSetup(of: uid, after: .holdings, failure: failure)
        case .released(let uid): released(uid)
        case .warning(let uid, let event): effects.append(.event(event, about: pods[uid]?.object))
        }
    }
}
