import Basics
public import Identity
import Kinds
import ObjectCache
public import Objects
import Views

/// API priority and fairness: limits how many requests of each priority level run at once.
public final class FlowControl: Sendable {
    /// A classified request. Pass it to `release` when it ends, whether or not it got a seat.
    public struct Claim: Sendable {
        let schema: FlowSchema
        /// 0 if it is exempt.
        var ticket: UInt64 = 0
        var arrival: PriorityLevel.Arrival = .seated
        var flow: UInt64 = 0

        public var uids: (schema: String, level: String) { (schema.uid, schema.levelUID) }
        /// Whether it need not wait.
        public var isSeated: Bool { arrival == .seated }
    }

    /// How one configuration classifies a user's requests of one kind.
    public struct Flow: Sendable {
        fileprivate let generation: Int
        /// Nil if none matches.
        fileprivate var schema: FlowSchema?
        fileprivate var hash: UInt64 = 0
        /// 0 if they are exempt.
        fileprivate var seats: Int = 0

        public var uids: (schema: String, level: String)? { schema.map { ($0.uid, $0.levelUID) } }
    }

    private struct State: Sendable {
        var levels: [String: PriorityLevel] = [:]
        var waiters: [UInt64: Wakeup] = [:]
        var rejections: [String: Int] = [:]
        /// By flow.
        var longLists: [UInt64: LongLists] = [:]
        var lastTicket: UInt64 = 0
        var shared: MonotonicTime = .now()

        mutating func dispatch(_ level: String) -> [Wakeup] {
            let started: [UInt64] = levels[level]?.dispatch() ?? []
            return started.compactMap { waiters.removeValue(forKey: $0) }
        }

        mutating func share(forgetting: Bool) -> [Wakeup] {
            let names: [String] = Array(levels.keys)
            for name in names where forgetting { levels[name]?.forgetDemand() }
            PriorityLevel.share(&levels)
            shared = .now()
            return names.flatMap { dispatch($0) }
        }
    }

    private static let seats: Int = 600
    private static let listSeats: Int = 4
    private static let waitMilliseconds: UInt64 = 15_000
    private static let shareMilliseconds: UInt64 = 10_000

    private let schemas: Locked<(all: [FlowSchema], generation: Int)> = Locked(([], 0))
    private let state: Locked<State> = Locked(State())

    /// Nothing is limited until `configure`.
    public init() {}

    /// Takes all FlowSchemas and priority levels. Running and waiting requests keep their places.
    public func configure(_ objects: [Object]) {
        let levels: [Object] = objects.filter { $0.kind == .priorityLevelConfiguration }
        let limits: [String: PriorityLevel.Limits] = Self.limits(of: levels)
        let known = Dictionary(grouping: schemas.withLock { $0.all }, by: { $0.name })
        let sorted: [FlowSchema] = objects.filter { $0.kind == .flowSchema }
            .compactMap { FlowSchema($0, levels: levels, replacing: known[$0.name]?.first) }
            .sorted { ($0.precedence, $0.name) < ($1.precedence, $1.name) }
        let started: [Wakeup] = state.withLock { state in
            state.levels = state.levels.filter { !$0.value.isIdle }
            state.rejections = state.rejections.filter { limits[$0.key] != nil }
            for (name, limit) in limits {
                state.levels[name, default: PriorityLevel()].limits = limit
            }
            return state.share(forgetting: true)
        }
        schemas.withLock { $0 = (sorted, $0.generation + 1) }
        for waiter in started { waiter.signal() }
    }

    /// Asks for a seat; nil if no schema matches.
    public func claim(_ user: UserInfo, _ request: AccessRequest) -> Claim? {
        claim(classify(user, request))
    }

    /// The first half of `claim`. Its result may be used again while `isCurrent`.
    public func classify(_ user: UserInfo, _ request: AccessRequest) -> Flow {
        let (all, generation): ([FlowSchema], Int) = schemas.withLock { $0 }
        var flow = Flow(generation: generation, schema: all.first { $0.matches(user, request) })
        // No configuration can lock out the administrators.
        guard let schema = flow.schema, !schema.isExempt, !user.isMaster else { return flow }
        let isWide: Bool =
            request.name.isEmpty && (request.verb == "list" || request.verb == "deletecollection")
        (flow.hash, flow.seats) = (schema.flow(user, request), isWide ? Self.listSeats : 1)
        return flow
    }

    /// Whether the configuration is the one that classified the flow.
    public func isCurrent(_ flow: Flow) -> Bool {
        schemas.withLock { $0.generation } == flow.generation
    }

    /// Asks for a seat; nil if no schema matched.
    public func claim(_ classified: Flow) -> Claim? {
        guard let schema: FlowSchema = classified.schema else { return nil }
        guard classified.seats > 0 else { return Claim(schema: schema) }
        let flow: UInt64 = classified.hash
        let (claim, started): (Claim, [Wakeup]) = state.withLock { state in
            let age: UInt64 = MonotonicTime.now().milliseconds(since: state.shared)
            let periods: UInt64 = age / Self.shareMilliseconds
            let started: [Wakeup] = periods == 0 ? [] : state.share(forgetting: periods > 1)
            state.lastTicket += 1
            let ticket: UInt64 = state.lastTicket
            // Access by index does not copy the level.
            let arrival: PriorityLevel.Arrival? = state.levels.index(forKey: schema.level).map {
                state.levels.values[$0].arrive(ticket, flow: flow, width: classified.seats)
            }
            if arrival == .queued { state.waiters[ticket] = Wakeup() }
            return (
                Claim(schema: schema, ticket: ticket, arrival: arrival ?? .seated, flow: flow),
                started
            )
        }
        for waiter in started { waiter.signal() }
        return claim
    }

    /// Returns when the request has its seat, or throws 429.
    public func wait(for claim: Claim) async throws(APIError) {
        switch claim.arrival {
        case .seated:
            // Requests that never suspend would otherwise pile up in the executor, uncounted.
            if claim.ticket != 0 { await Task.yield() }
            return
        case .queued:
            let deadline: MonotonicTime = .now().advanced(milliseconds: Self.waitMilliseconds)
            while !Task.isCancelled, MonotonicTime.now() < deadline {
                guard let wakeup = state.withLock({ $0.waiters[claim.ticket] }) else { return }
                await wakeup.wait(until: deadline)
            }
        case .rejected: break
        }
        throw rejection(of: claim, "requests")
    }

    /// A long list is encoded as its client reads. That must not hold a seat, so it counts against
    /// its flow instead, until `endLongList`. If the flow has too many, this waits as long as they
    /// keep ending, and throws 429 otherwise.
    public func beginLongList(_ claim: Claim) async throws(APIError) {
        guard claim.ticket != 0 else { return }
        let last: MonotonicTime = .now().advanced(milliseconds: Self.waitMilliseconds)
        let wakeup = Wakeup()
        while let stalled: MonotonicTime = state.withLock({
            $0.longLists[claim.flow, default: LongLists()].begin(claim.ticket, orWait: wakeup)
        }) {
            defer { state.withLock { $0.longLists[claim.flow]?.stopWaiting(claim.ticket) } }
            guard !Task.isCancelled, MonotonicTime.now() < min(stalled, last) else {
                throw rejection(of: claim, "unfinished lists")
            }
            await wakeup.wait(until: min(stalled, last))
        }
    }

    public func endLongList(_ claim: Claim) {
        guard claim.ticket != 0 else { return }
        let waiters: [Wakeup] = state.withLock { state in
            let waiters: [Wakeup] = state.longLists[claim.flow]?.end() ?? []
            if state.longLists[claim.flow]?.count == 0 { state.longLists[claim.flow] = nil }
            return waiters
        }
        for waiter in waiters { waiter.signal() }
    }

    private func rejection(of claim: Claim, _ subject: String) -> APIError {
        let level: String = claim.schema.level
        state.withLock { $0.rejections[level, default: 0] += 1 }
        return .tooManyRequests(
            "too many \(subject) at priority level \"\(level)\"; try again later")
    }

    /// May be called more than once.
    public func release(_ claim: Claim) {
        guard claim.ticket != 0 else { return }
        let started: [Wakeup] = state.withLock { state in
            if let index = state.levels.index(forKey: claim.schema.level) {
                state.levels.values[index].leave(claim.ticket)
            }
            if state.waiters.isEmpty { return [] }
            state.waiters[claim.ticket] = nil
            return state.dispatch(claim.schema.level)
        }
        for waiter in started { waiter.signal() }
    }

    /// In the Prometheus text format.
    public var metrics: String {
        let now: State = state.withLock { $0 }
        var text: String = ""
        func add(_ suffix: String, _ type: String, _ value: (String, PriorityLevel) -> Int) {
            let metric: String = "apiserver_flowcontrol_" + suffix
            text += "# HELP \(metric) By priority level.\n"
            text += "# TYPE \(metric) \(type)\n"
            for (name, level) in now.levels.sorted(by: { $0.key < $1.key }) {
                text += "\(metric){priority_level=\"\(name)\"} \(value(name, level))\n"
            }
        }
        add("current_executing_seats", "gauge") { $1.occupied }
        add("current_inqueue_requests", "gauge") { $1.waitingCount }
        add("current_limit_seats", "gauge") { $1.limits.seats + $1.borrowed }
        add("nominal_limit_seats", "gauge") { $1.limits.seats }
        add("rejected_requests_total", "counter") { name, _ in now.rejections[name] ?? 0 }
        return text
    }

    private static func limits(of levels: [Object]) -> [String: PriorityLevel.Limits] {
        typealias Spec = FlowControlV1.PriorityLevelConfigurationSpec
        func bounded(_ number: Int64?) -> Int { Int(UInt32(clamping: number ?? 0)) }
        func shares(_ spec: Spec) -> Int {
            bounded(spec.limited.nominalConcurrencyShares ?? spec.exempt.nominalConcurrencyShares)
        }
        let total: Int = max(1, levels.reduce(0) { $0 + shares(Spec($1.spec)) })
        var result: [String: PriorityLevel.Limits] = [:]
        for level in levels {
            let spec = Spec(level.spec)
            let own: Int = (seats * shares(spec) + total - 1) / total
            func part(_ percent: Int64?) -> Int { (own * bounded(percent) + 50) / 100 }
            let queuing: FlowControlV1.QueuingConfiguration = spec.limited.limitResponse.queuing
            var limits = PriorityLevel.Limits()
            limits.seats = own
            limits.lendable = part(spec.limited.lendablePercent ?? spec.exempt.lendablePercent)
            if let percent = spec.limited.borrowingLimitPercent {
                limits.borrowable = part(percent)
            }
            limits.queues = bounded(queuing.queues)
            limits.handSize = bounded(queuing.handSize)
            limits.queueLength = bounded(queuing.queueLengthLimit)
            result[level.name] = limits
        }
        return result
    }
}
