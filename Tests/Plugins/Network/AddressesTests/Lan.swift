import AddressRecords
import Addresses
import Basics

/// Three hosts that compete for one address, with their kernels, a link and a store. Times are in
/// milliseconds.
///
/// Processes stall and restart, the link splits, hosts lose the store on either side, the store
/// loses its leader, and its answers and watch events come late.
struct Lan {
    struct Host {
        var core: AnnouncerCore
        var offer = AnnouncerCore.Offer(peers: ["m0", "m1", "m2"])
        var isRunning = true
        var reachesStore = true
        var isOnLink = true
        /// Hosts hear only those on the same side of the link.
        var side = 0
        /// Of all that the store sends to this host.
        var delay: UInt64 = 0
        /// When its kernel drops the address.
        var assignedUntil: UInt64 = 0
        /// False while any address on the interface is that of an earlier process.
        var hasAssigned = false
        var inputs: [AnnouncerCore.Input] = []
        var fromStore: [(due: UInt64, input: AnnouncerCore.Input)] = []
        /// These wait in the socket until the next step.
        var answers: [String] = []
        var seen: Int64?
        var announcements = 0
    }

    static let address = ip("192.0.2.100")

    let scope: AddressLease.Scope
    var hosts: [Host]
    var time: UInt64 = 1_000
    var hasStranger = false
    var record: AnnouncerCore.Record? { didSet { revision += 1 } }
    /// The host to which the neighbours on each side send.
    private(set) var learnt: [Int: Int] = [:]
    /// The holder in the Service's status.
    private var published: Int?
    private var revision: Int64 = 0
    private var sessions: [Int64: UInt64] = [:]
    private var lastSession: Int64 = 0
    /// Until then the store has no leader.
    private var electionEnd: UInt64 = 0

    init(_ scope: AddressLease.Scope = .api) {
        self.scope = scope
        hosts = (0..<3).map { Host(core: AnnouncerCore(scope, host: "s\($0)")) }
        for index in hosts.indices { restart(index) }
    }

    var holders: [Int] { hosts.indices.filter { hosts[$0].assignedUntil > time } }

    /// The kernel, the link's sides and the last known Service outlive the process.
    mutating func restart(_ index: Int) {
        let old = hosts[index]
        hosts[index] = Host(
            core: AnnouncerCore(scope, host: "s\(index)"), offer: old.offer, side: old.side,
            assignedUntil: old.assignedUntil, inputs: [.wanted([Self.address: "m\(index)"])])
    }

    /// Only these hosts have all of the Gateway's ports open.
    mutating func open(on able: Int...) {
        for index in hosts.indices {
            hosts[index].offer.isComplete = able.contains(index)
            hosts[index].inputs.append(.offers([Self.address: hosts[index].offer]))
        }
    }

    /// A new leader gives each session its whole time and two election timeouts.
    mutating func elect(after pause: UInt64 = 600) {
        electionEnd = time + pause
        sessions = sessions.mapValues { _ in time + pause + 1_600 }
    }

    /// Writes what a further host does about a host that serves without a Lease.
    mutating func report(_ index: Int) {
        sessions[-1] = .max
        let lease = AddressLease(scope, Self.address, holder: "further", answeredBy: "m\(index)")
        record = AnnouncerCore.Record(lease, session: -1, revision: revision + 1)
    }

    /// Returns the time that it took.
    @discardableResult
    mutating func run(for duration: UInt64, until isDone: (Lan) -> Bool = { _ in false }) -> UInt64
    {
        let start = time
        while time < start + duration, !isDone(self) {
            time += 10
            if let session = record?.session, session != 0, !lives(session) { record = nil }
            for index in hosts.indices where hosts[index].isRunning { step(index) }
        }
        return time - start
    }

    private func lives(_ session: Int64) -> Bool { sessions[session, default: 0] > time }

    /// As in production, a core steps only upon an input or when it has asked to.
    private mutating func step(_ index: Int) {
        let now = MonotonicTime(nanoseconds: time * 1_000_000)
        if hosts[index].reachesStore, hosts[index].seen != revision {
            hosts[index].seen = revision
            hosts[index].offer.isLastHolder = published == index
            send(.records(record.map { [Self.address: $0] } ?? [:]), to: index)
        }
        var inputs = exchange(&hosts[index].inputs, with: [])
        while let first = hosts[index].fromStore.first, first.due <= time {
            inputs.append(hosts[index].fromStore.removeFirst().input)
        }
        guard !inputs.isEmpty || hosts[index].core.nextStep.map({ $0 <= now }) == true else {
            return
        }
        if scope == .pool { inputs.append(.offers([Self.address: hosts[index].offer])) }
        inputs += exchange(&hosts[index].answers, with: []).map { .answered(Self.address, by: $0) }
        for input in inputs { hosts[index].core.take(input, now: now) }
        for effect in hosts[index].core.step(now: now) { perform(effect, index, now) }
    }

    private mutating func send(_ input: AnnouncerCore.Input, to index: Int) {
        hosts[index].fromStore.append((time + hosts[index].delay, input))
    }

    private mutating func perform(
        _ effect: AnnouncerCore.Effect, _ index: Int, _ now: MonotonicTime
    ) {
        let host = hosts[index]
        switch effect {
        case .probe:
            if host.assignedUntil > time, !host.hasAssigned {
                return hosts[index].answers.append("m\(index)")
            }
            guard host.isOnLink else { return }
            let heard = holders.filter {
                $0 != index && hosts[$0].isOnLink && hosts[$0].side == host.side
            }
            hosts[index].answers += heard.map { "m\($0)" } + (hasStranger ? ["m"] : [])
        // The kernel rounds a lifetime up.
        case .assign: (hosts[index].assignedUntil, hosts[index].hasAssigned) = (time + 2_250, true)
        case .remove: hosts[index].assignedUntil = 0
        case .announce:
            hosts[index].announcements += 1
            learnt[host.side] = index
        default:
            guard host.reachesStore, time >= electionEnd else { return }
            if let answer = call(effect, index, now) { send(answer, to: index) }
        }
    }

    private mutating func call(_ effect: AnnouncerCore.Effect, _ index: Int, _ now: MonotonicTime)
        -> AnnouncerCore.Input?
    {
        switch effect {
        case .openSession:
            lastSession += 1
            sessions[lastSession] = time + 1_000
            return .opened(lastSession, asked: now)
        case .renew(let session):
            guard lives(session) else { return .expired(session) }
            sessions[session] = max(sessions[session, default: 0], time + 1_000)
            return .renewed(session, asked: now)
        case .claim(let lease, let session, let old) where record?.revision ?? 0 == old:
            guard lives(session) else { return .expired(session) }
            if let other = record?.lease, !lease.mayReplace(other) { return nil }
            record = AnnouncerCore.Record(lease, session: session, revision: revision + 1)
            if lease.answeredBy == nil { published = index }
        case .release(_, let revision) where record?.revision == revision: record = nil
        default: break
        }
        return nil
    }
}
