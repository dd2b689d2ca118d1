import Basics
import PluginCore
public import Store

/// Several plans that were made at one revision of the view and do not touch each other, to be
/// committed as one.
///
/// When a guard does not hold, the plan that needed it is taken out and the rest stands.
public struct CommitBatch: Sendable {
    public struct Member: Sendable {
        public var key: WorkKey
        public var guards: [CommitRequest.Guard]
        public var mutations: [CommitRequest.Mutation]
        /// The plan did only part of its work, so its key keeps backing off.
        public var hasFailed: Bool
    }

    public private(set) var members: [Member] = []
    public private(set) var byteCount = 0
    private var footprint: Footprint = Footprint()

    public init() {}

    public var isEmpty: Bool { members.isEmpty }
    public var mutationCount: Int { members.reduce(0) { $0 + $1.mutations.count } }

    /// Whether the plan neither writes what another member depends on nor the reverse.
    public func accepts(_ plan: Plan) -> Bool { footprint.accepts(plan.guards, plan.mutations) }

    public mutating func add(_ key: WorkKey, _ plan: Plan, events: [CommitRequest.Mutation]) {
        footprint.add(plan.guards, plan.mutations)
        // Etcd refuses a transaction that writes one key twice. The next repeat brings the count.
        let events = events.filter { footprint.addIfNew($0) }
        byteCount += plan.byteCount
        members.append(
            Member(
                key: key, guards: plan.guards, mutations: plan.mutations + events,
                hasFailed: plan.failure != nil))
    }

    /// The commit, the leader's fence first.
    public func request(fence: CommitRequest.Guard) -> CommitRequest {
        CommitRequest(
            guards: [fence] + members.flatMap(\.guards), mutations: members.flatMap(\.mutations))
    }

    /// Takes out the member whose guard has this index in the request; nil for the fence.
    public mutating func removeMember(ofGuard index: Int) -> Member? {
        var first = 1
        for (position, member) in members.enumerated() {
            if index >= first, index < first + member.guards.count {
                return members.remove(at: position)
            }
            first += member.guards.count
        }
        return nil
    }
}
