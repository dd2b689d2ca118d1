import Basics
public import ClusterView
import Kinds
public import ObjectCache
import Objects

/// The memory of one network process, for any thread. See docs/reference/limits.md.
public final class SharedBudget: Sendable {
    /// The parts have separate limits. Otherwise refusing a route would free the memory of its
    /// endpoints, which would admit the route again.
    public enum Part: Int, Sendable {
        /// Objects that are compiled because they exist.
        case rules
        /// Objects that are compiled because an admitted rule names them.
        case referenced
    }

    fileprivate struct State {
        /// By part.
        var ledgers: [Ledger]
        var lastAccount: Int = 0
        /// These two are by account.
        var consequences: [Int: String] = [:]
        var turned: [Int: Set<ObjectReference>] = [:]
        var generation: Int = 0
        var wakeups: [ObjectIdentifier: Wakeup] = [:]
    }

    package let limitBytes: Int
    let copies: Locked<CopyLedger>
    fileprivate let state: Locked<State>

    /// The default is more than any host has.
    public init(limitBytes: Int = 1 << 42) {
        self.limitBytes = limitBytes
        copies = Locked(CopyLedger(limitBytes: limitBytes / 4))
        state = Locked(State(ledgers: [limitBytes / 2, limitBytes / 4].map(Ledger.init)))
    }

    /// What the admitted objects leave to connections: at least an eighth.
    public var connectionBytes: Int {
        let left: Int = state.withLock { $0.ledgers.reduce(limitBytes) { $0 - $1.admittedBytes } }
        return max(limitBytes / 8, left - copies.withLock { $0.heldBytes })
    }

    /// Grows whenever a claim is newly refused, or no longer.
    public var generation: Int { state.withLock { $0.generation } }

    /// An event for each refused claim, and those of `refusedCopies`.
    public var warnings: [EventRecord] {
        let (refused, consequences) = state.withLock {
            ($0.ledgers.flatMap(\.refused.values), $0.consequences)
        }
        let events: [EventRecord] = refused.joined().compactMap { key, claim in
            consequences[key.account].map { explained(claim.refusal, by: $0) }
        }
        return events + refusedCopies
    }

    /// An event for some of the objects of which the process keeps no copy.
    package var refusedCopies: [EventRecord] {
        copies.withLock { $0.refusals }.map { event in
            let isPolicy: Bool = event.regarding.kind == .networkPolicy
            return explained(
                event,
                by: isPolicy
                    ? "The policy allows nothing, and all pods of its namespace are isolated"
                    : "It is ignored")
        }
    }

    /// Whether the process lacks the copy of any object of the namespace.
    package func refusesCopies(in namespace: String) -> Bool {
        copies.withLock { $0.refusesObjects(in: namespace) }
    }

    private func explained(_ refusal: EventRecord, by consequence: String) -> EventRecord {
        var event: EventRecord = refusal
        event.message =
            "\(consequence) on this host: the namespace would exceed its share of the network"
            + " process's \(limitBytes >> 20) MiB"
        return event
    }

    /// The namespaces in which a Secret or a ConfigMap is refused.
    public var namespacesLackingCredentials: Set<String> {
        let refused = state.withLock { $0.ledgers[Part.referenced.rawValue].refused }
        return Set(refused.filter { $0.value.keys.contains { $0.object.kind != .service } }.keys)
    }

    /// Opens an account for one compiler. `consequence` begins the event of a refused object.
    public func account(_ part: Part, ifRefused consequence: String) -> BudgetAccount {
        let id: Int = state.withLock { state in
            state.lastAccount += 1
            state.consequences[state.lastAccount] = consequence
            return state.lastAccount
        }
        return BudgetAccount(budget: self, part: part.rawValue, id: id)
    }

    /// While `body` runs, its wakeup is signalled whenever `generation` grows.
    public func withWakeup(_ body: (Wakeup) async -> Void) async {
        let wakeup = Wakeup()
        state.withLock { $0.wakeups[ObjectIdentifier(wakeup)] = wakeup }
        await body(wakeup)
        state.withLock { $0.wakeups[ObjectIdentifier(wakeup)] = nil }
    }

    /// Runs the follower, and also calls `body` without changes after `generation` has grown.
    public func run(_ follower: ViewFollower, _ body: (ClusterView, [Change]) async -> Void) async {
        await withWakeup { await follower.run(wakeup: $0, generation: { generation }, body) }
    }
}

/// The claims of one compiler. It claims an object's memory, asks `refuses` before it compiles the
/// object, and looks again at whatever `takeTurned` names.
public final class BudgetAccount: Sendable {
    public let budget: SharedBudget
    private let part: Int
    private let id: Int

    fileprivate init(budget: SharedBudget, part: Int, id: Int) {
        self.budget = budget
        self.part = part
        self.id = id
    }

    deinit { budget.state.withLock { [id] in ($0.consequences[id], $0.turned[id]) = (nil, nil) } }

    /// Makes or replaces these claims, and withdraws those for the other objects in `replaced`.
    public func claim(_ claims: [MemoryClaim], replacing replaced: [ObjectReference] = []) {
        let claimed = Set(claims.map(\.object))
        let named: Set<ObjectReference> = claimed.union(replaced)
        let wakeups: [Wakeup] = budget.state.withLock { state in
            for object in replaced where !claimed.contains(object) {
                state.ledgers[part].set(nil, at: key(object))
            }
            for claim in claims { state.ledgers[part].set(claim, at: key(claim.object)) }
            let turned: Set<Ledger.Key> = state.ledgers[part].settle()
            guard !turned.isEmpty else { return [] }
            for key in turned where key.account != id || !named.contains(key.object) {
                state.turned[key.account, default: []].insert(key.object)
            }
            state.generation += 1
            return Array(state.wakeups.values)
        }
        for wakeup in wakeups { wakeup.signal() }
    }

    /// The objects of a namespace that have a claim in this account.
    public func objects(in namespace: String) -> [ObjectReference] {
        budget.state.withLock { $0.ledgers[part].objects(of: id, in: namespace) }
    }

    /// False for an object that is admitted or has no claim.
    public func refuses(_ object: ObjectReference) -> Bool {
        budget.state.withLock { $0.ledgers[part].refused[object.namespace]?[key(object)] != nil }
    }

    /// The objects for which other claims have changed `refuses` since the last call.
    public func takeTurned() -> Set<ObjectReference> {
        budget.state.withLock { $0.turned.removeValue(forKey: id) ?? [] }
    }

    private func key(_ object: ObjectReference) -> Ledger.Key {
        Ledger.Key(account: id, object: object)
    }
}
