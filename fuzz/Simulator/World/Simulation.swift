import Basics
import Keyspace
import Raft
import ReplicaCore
import WriteAheadLog

/// A cluster, its clients, a network and disks in one thread, driven by one seed.
///
/// The same seed does the same in any process: time is a number, every choice comes from one
/// generator, and nothing depends on the order of a hash table.
public final class Simulation {
    public struct Options: Sendable {
        public var seed: UInt64
        /// Events before the cluster is healed.
        public var steps = 8_000
        public var steering: Steering = Steering()
        /// The simulated log sends acknowledgements before its sync, for a checker to catch.
        public var hasPlantedBug: Bool = false
        /// The run ends before this step, in or after which it is known to crash.
        public var crashStep: Int?
        /// Where replicas keep their directories; made and removed by the caller.
        public var scratchDirectory = ""
        /// Called when a calm stretch begins, with true, and when it ends.
        public var onCalm: (@Sendable (Bool) -> Void)?
        /// Called with every line of the trace.
        public var trace: (@Sendable (String) -> Void)?

        public init(seed: UInt64) { self.seed = seed }
    }

    public struct Outcome: Sendable, Hashable {
        public var steps: Int
        /// Of these, while faults struck or lasted.
        public var faultSteps: Int
        public var hash: UInt64
        /// Operations that clients completed.
        public var operations: Int
        /// 1 if the history was too involved to decide.
        public var undecided: Int
        /// Milliseconds of the world.
        public var milliseconds: UInt64
        /// Of these, in a calm stretch.
        public var calmMilliseconds: UInt64
        /// That the calm stretch had.
        public var members: Int
        /// Heartbeats and elections are as `martlet` has them.
        public var hasDefaultTimeouts: Bool
        public var coverage: Coverage
    }

    static let clusterID: UInt64 = 0x6d61_7274

    let options: Options
    var random: SeededRandom
    public let scenario: Scenario
    var queue = EventQueue<SimulationEvent>()
    var now: UInt64 = 0
    var steps = 0
    var faultSteps: Int = 0
    var hash = TraceHash()
    var network: Network
    var replicas: [SimulatedReplica] = []
    var coverage = Coverage()
    var ledger: FaultLedger
    /// Only a `Recording` keeps one.
    var timeline: Timeline?
    /// Until then the network does not heal by chance.
    var cutUntil: UInt64 = 0
    /// The first thing that was broken; set by calls that cannot throw.
    var violation: Violation?

    // Checks
    var invariants = RaftInvariants()
    var acknowledgements = Acknowledgements()
    var committed = CommittedLog()
    var leaseOracle: LeaseOracle
    var commandTimes = CommandTimes()
    var plantedBug: PlantedBug = PlantedBug()
    /// The replica that was elected last.
    var lastElected: Int?
    /// Set while a partition or slowness lasts beyond the other faults.
    var quorumService: QuorumService?
    var slowness: LastingSlowness?
    /// The operator has destroyed committed entries, so there is no one history to check any more.
    var isHistoryForked: Bool = false
    /// When entries were first applied, by index - 1: positions in the history.
    var appliedPositions: [Int] = []

    /// No further faults. The network is whole, except while `quorumService` is set.
    var isHealed = false
    /// Damage and wrong states that the faults left have been found since.
    var isDamageFound = false
    /// Clients ask for hardly anything.
    var isCalm = false
    var calmMilliseconds: UInt64 = 0
    var replacing: Int?
    /// The one replica that changes its address.
    var mover: SimulatedReplica?
    /// Those that some running replica has yet to apply.
    var acknowledgedMoves: [AcknowledgedMove] = []
    /// When a replica last became leader, or the faults ended.
    var steadySince: UInt64 = 0
    /// Until then comes what pauses and slow disks held up when the faults ended.
    var heldUpUntil: UInt64 = 0
    /// Somebody's state was wrong: the alarm CORRUPT may come, which goes when everybody agrees.
    var wasSomebodyWrong = false
    /// The member that acts as the previous release has ceased to.
    var isOlderUpgraded: Bool = false
    /// The alarm CORRUPT stands since then.
    var corruptSince: UInt64?
    /// When a disk last was almost full: its member may have an alarm raised.
    var lastLowDisk: UInt64 = 0
    /// When somebody was last taken out of the cluster, or in.
    var lastChurn: UInt64 = 0
    var areClientsStopped = false

    var clients: [Client] = []
    var watchers: [Watcher] = []
    var operations: [ClientOperation] = []
    /// Position in the histories: rises with every call and return.
    var position = 0
    var nextLease: Int64 = 1
    /// Revisions that a compaction was asked for.
    var compactions: Set<Int64> = []

    /// Not nil if an application's processes take the place of the clients and watchers.
    let guest: ApplicationState?

    public convenience init(_ options: Options) { self.init(options, application: nil) }

    init(_ options: Options, application: ApplicationPlan?) {
        self.options = options
        guest = application.map { ApplicationState($0, seed: options.seed) }
        random = SeededRandom(seed: options.seed &* 0x2545_f491_4f6c_dd1d &+ 1)
        var scenario = Scenario(&random)
        if let application { scenario.keep(application.faults) }
        scenario.steer(options.steering, &random)
        if application != nil { scenario.suitApplication(&random) }
        ledger = FaultLedger(owed: options.steering.faults)
        self.scenario = scenario
        network = Network(scenario.places)
        leaseOracle = LeaseOracle(driftPerMille: scenario.driftPerMille)
    }

    /// Runs the seed: first with faults, then healed until the cluster serves and agrees again.
    public func run() throws(Violation) -> Outcome {
        do throws(Violation) { return try runPhases() } catch { throw namingReplicas(in: error) }
    }

    private func runPhases() throws(Violation) -> Outcome {
        trace("seed \(options.seed): \(scenario.description)")
        defer {
            for replica in replicas {
                end(replica)
                // It knows this object.
                replica.settings.keyspace.onDamage = { _ in }
            }
        }
        try stopBeforeCrash()
        try begin()
        if let guest {
            // The waiting events and replies refer to this object.
            defer { (queue, guest.listeners) = (EventQueue(), [:]) }
            try runApplication(guest)
            return outcome(operations: operations.count, undecided: 0)
        }
        if options.hasPlantedBug { try followPlantedBug() }
        try runWithFaults()
        try converge()
        for move in acknowledgedMoves { try move.checkCommitted(in: committed) }
        let undecided = try checkHistory()
        try restoreUnderOldID()
        for replica in replicas {
            let repeated = Int(replica.settings.metrics.proposalsRepeated.value)
            coverage.noteReached(.repeatedWrite, times: repeated)
        }
        return outcome(operations: clients.reduce(0) { $0 + $1.successes }, undecided: undecided)
    }

    private func outcome(operations: Int, undecided: Int) -> Outcome {
        Outcome(
            steps: steps, faultSteps: faultSteps, hash: hash.value,
            operations: operations, undecided: undecided,
            milliseconds: now / 1000, calmMilliseconds: calmMilliseconds,
            members: committed.membership.voters.count,
            hasDefaultTimeouts: scenario.hasDefaultTimeouts,
            coverage: coverage)
    }

    private func begin() throws(Violation) {
        committed = CommittedLog(
            membership: Membership(voters: (1...scenario.replicas).map { member($0).id }))
        for number in 1...scenario.places {
            let drift = scenario.driftPerMille
            let clock = SimulatedClock(perMille: 1000 - drift + below(2 * drift))
            let replica = SimulatedReplica(number, settings(number), clock)
            if number > scenario.replicas { replica.condition = .spare }
            replicas.append(replica)
        }
        for replica in activeReplicas { try start(replica) }
        try provideNewcomers()
        for _ in 0..<scenario.clients + scenario.rushingClients { clients.append(Client()) }
        for client in clients.indices {
            queue.add(.clientStart(client), at: below(scenario.thinkMax))
        }
        for watcher in 0..<scenario.watchers {
            watchers.append(Watcher())
            queue.add(.watchPull(watcher, serial: 0), at: 1_000_000 + below(3_000_000))
        }
        queue.add(.fault, at: scenario.faultInterval)
        queue.add(.operatorLooks, at: 500_000)
    }

    /// Those that are members, or have been, or are to be.
    var activeReplicas: [SimulatedReplica] { replicas.filter { $0.condition != .spare } }

    func drawReplica() -> SimulatedReplica {
        let active = activeReplicas
        return active[random.below(active.count)]
    }

    func member(_ number: Int) -> ReplicaMember {
        ReplicaMember(
            id: UInt64(number) * 1000 + 1, name: "replica-\(number)", peerHost: "",
            peerPort: number)
    }

    private func settings(_ number: Int) -> ReplicaSettings {
        var settings = ReplicaSettings(
            directory: options.scratchDirectory + "/\(options.seed)-\(number)",
            clusterID: Self.clusterID, name: member(number).name, members: [],
            seed: options.seed &* 31 &+ UInt64(number))
        scenario.set(&settings)
        // The members support a version that no release has yet, so that every run raises it.
        settings.newestVersion = ClusterVersion(rawValue: ClusterVersion.newest.rawValue + 1)
        settings.deltaValueBytesMin = editsValues ? 1 : .max
        if !scenario.priorities.isEmpty {
            settings.leaderPriority = scenario.priorities[number - 1]
        }
        settings.campaignsAtOnce = number == 1
        settings.requestMilliseconds = 1_500
        // So that little is reserved of /dev/shm for each of the many files.
        settings.keyspace.mapBytes = 1 << 26
        settings.keyspace.servesHistoryOnCaller = true
        return settings
    }

    /// Makes the next thing happen.
    func step() throws(Violation) {
        steps += 1
        try stopBeforeCrash()
        if !isHealed || quorumService != nil || isHistoryForked { faultSteps += 1 }
        defer {
            timeline?.observe(activeReplicas, network, now: now)
            timeline?.note(committed: committed.membership, now: now)
        }
        let due = queue.nextTime ?? .max
        if let replica = nextRound(before: due) {
            now = max(now, replica.roundAt)
            hash.add(now)
            try runRound(replica)
            try checkMoves()
        } else {
            guard let (time, event) = queue.takeNext() else {
                throw .liveness("nothing is left to happen")
            }
            now = max(now, time)
            hash.add(now)
            try handle(event)
        }
        if let violation, !isHistoryForked { throw violation }
    }

    private func stopBeforeCrash() throws(Violation) {
        guard steps == options.crashStep else { return }
        throw Violation(
            kind: .crash,
            message: "The process crashed in step \(steps) or soon after. Its standard error says "
                + "where, and --trace prints the events before.")
    }

    /// The replica whose core is to run next, if that is before `due`. The rounds are not in the
    /// queue, because most are set for earlier several times before they come.
    private func nextRound(before due: UInt64) -> SimulatedReplica? {
        var next: SimulatedReplica?
        var time = due
        for replica in replicas where replica.roundAt < time {
            next = replica
            time = replica.roundAt
        }
        return next
    }

    private func handle(_ event: SimulationEvent) throws(Violation) {
        switch event {
        case .deliver(let packet, let from, let lives, let to, let fromMember, let toMember):
            deliver(packet, from, lives, to, fromMember, toMember, event)
        case .invitation(let greeter, let invitation, let number):
            deliver(invitation, greeter, number, event)
        case .found(let member, let token, let number, let epoch):
            if let replica = live(number, epoch, event) {
                tell(replica, .found(member, token: token))
            }
        case .logDone(let number, let epoch):
            guard let replica = live(number, epoch, event) else { return }
            try finishLogBatch(replica)
        case .served(let read, let keyspace, let number, let epoch):
            if live(number, epoch, event) != nil { read.done(.success(keyspace)) }
        case .commitDone(let keyspace, let number, let epoch):
            if let replica = live(number, epoch, event) { finishCommit(of: keyspace, replica) }
        case .snapshotSaved(let number, let epoch):
            if let replica = live(number, epoch, event) { finishSave(replica) }
        case .snapshotStreamed(let number, let to, let epoch):
            finishStream(number, to, epoch)
        case .linkCheck(let number, let epoch):
            if let replica = live(number, epoch, event) { checkLinks(replica) }
        case .scrub(let number, let epoch):
            if let replica = live(number, epoch, event) { try scrub(replica) }
        case .defragmentStep(let number, let epoch):
            if let replica = live(number, epoch, event) { defragmentStep(replica) }
        case .restart(let number, let epoch):
            let replica = replicas[number - 1]
            if replica.epoch == epoch, replica.process == nil, !replica.isGone {
                try start(replica)
            }
        case .spaceFreed(let number):
            replicas[number - 1].files.capacityBytes = nil
            replicas[number - 1].hasLowDisk = false
        case .networkHeals: if !isHealed, now >= cutUntil { network.heal() }
        case .flap(let one, let other, let heals): flap(one, other, heals: heals)
        case .memberChangeBegun(let leader): splitDuringChange(replicas[leader - 1])
        case .directoryLost(let number): try directoryLost(replicas[number - 1])
        case .rashChange(let number): askToRely(on: replicas[number - 1])
        case .fault: try injectFault()
        case .operatorLooks where isHistoryForked, .watchAnswer where isHistoryForked: break
        case .operatorLooks: try operatorLooks()
        case .operatorHeard(let number, let isDone): operatorHeard(number, isDone)
        default: try handleClient(event)
        }
    }

    private func handleClient(_ event: SimulationEvent) throws(Violation) {
        switch event {
        case .action(let action): try action.value()
        case .clientReply(let operation, let reply) where guest != nil:
            guest?.listeners.removeValue(forKey: operation)?(reply)
        case .clientStart(let client): startOperation(client)
        case .clientRequest(let operation, let number): takeRequest(operation, number, event)
        case .clientReply(let operation, let reply): takeReply(operation, reply)
        case .clientTimeout(let operation): takeTimeout(operation)
        case .watchPull(let watcher, let serial): pull(watcher, serial)
        case .watchAnswer(let watcher, let serial, let result):
            try takeAnswer(watcher, serial, result)
        default: break
        }
    }

    func number(named name: String) -> Int { Int(name.dropFirst(8)) ?? 1 }

    /// The replica whose running process an event is for; nil if it is void or was put off to the
    /// end of a pause.
    func live(_ number: Int, _ epoch: Int, _ event: SimulationEvent) -> SimulatedReplica? {
        let replica = replicas[number - 1]
        guard replica.process != nil, replica.epoch == epoch else { return nil }
        guard replica.pausedUntil <= now else {
            // Its sockets are read by several threads: who comes first after a pause is chance.
            var late: UInt64 = 0
            if case .deliver = event { late = below(5_000) }
            queue.add(event, at: replica.pausedUntil + late)
            return nil
        }
        return replica
    }

    /// A number in `0...bound`.
    func below(_ bound: UInt64) -> UInt64 { random.next() % (bound + 1) }

    func chance(per10000 share: Int) -> Bool {
        share > 0 && !isHealed && random.chance(share, in: 10_000)
    }

    func trace(_ text: @autoclosure () -> String) {
        guard let trace = options.trace else { return }
        let micro = String(now % 1000)
        let fraction = String(repeating: "0", count: 3 - micro.count) + micro
        trace("\(steps) \(now / 1000).\(fraction) ms: \(text())")
    }
}
