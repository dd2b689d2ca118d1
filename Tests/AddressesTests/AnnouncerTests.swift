import AddressRecords
import Addresses
import Basics
import Testing

/// Three hosts that compete for one address, with their kernels, a link and a store. Times are in
/// milliseconds.
private struct Lan {
    struct Host {
        var core: AnnouncerCore
        var isRunning = true
        var reachesStore = true
        var isOnLink = true
        /// When its kernel drops the address.
        var assignedUntil: UInt64 = 0
        var inputs: [AnnouncerCore.Input] = []
        var seen: Int64?
        var announcements = 0
    }

    static let address = ip("192.0.2.100")

    var hosts = (0..<3).map { Host(core: AnnouncerCore(host: "s\($0)")) }
    var time: UInt64 = 1_000
    var hasStranger = false
    var record: AnnouncerCore.Record? { didSet { revision += 1 } }
    private var revision: Int64 = 0
    private var sessions: [Int64: UInt64] = [:]
    private var lastSession: Int64 = 0
    /// Until then the store has no leader.
    private var electionEnd: UInt64 = 0

    init() { for index in hosts.indices { restart(index) } }

    var holders: [Int] { hosts.indices.filter { hosts[$0].assignedUntil > time } }

    mutating func restart(_ index: Int) {
        var host = Host(core: AnnouncerCore(host: "s\(index)"))
        host.assignedUntil = hosts[index].assignedUntil
        host.inputs = [.wanted([Self.address])]
        hosts[index] = host
    }

    /// For each host, how many of two ports it has open.
    mutating func open(_ counts: Int...) {
        for (index, count) in counts.enumerated() {
            let offer = AnnouncerCore.Offer(openPorts: count, isComplete: count == 2)
            hosts[index].inputs.append(.offers([Self.address: offer]))
        }
    }

    /// A new leader gives each session its whole time and two election timeouts.
    mutating func elect() {
        electionEnd = time + 600
        sessions = sessions.mapValues { _ in time + 600 + 1_600 }
    }

    /// Returns the time that it took.
    @discardableResult
    mutating func run(for duration: UInt64, until isDone: (Lan) -> Bool = { _ in false }) -> UInt64
    {
        let start = time
        while time < start + duration, !isDone(self) {
            time += 10
            sessions = sessions.filter { $0.value > time }
            if let session = record?.session, session != 0, sessions[session] == nil {
                record = nil
            }
            for index in hosts.indices where hosts[index].isRunning { step(index) }
        }
        return time - start
    }

    /// As in production, a core steps only upon an input or when it has asked to.
    private mutating func step(_ index: Int) {
        let now = MonotonicTime(nanoseconds: time * 1_000_000)
        if hosts[index].reachesStore, hosts[index].seen != revision {
            hosts[index].seen = revision
            hosts[index].inputs.append(.records(record.map { [Self.address: $0] } ?? [:]))
        }
        let inputs = hosts[index].inputs
        guard !inputs.isEmpty || hosts[index].core.nextStep.map({ $0 <= now }) == true else {
            return
        }
        hosts[index].inputs = []
        for input in inputs { hosts[index].core.take(input, now: now) }
        for effect in hosts[index].core.step(now: now) {
            if let answer = perform(effect, index, now) { hosts[index].inputs.append(answer) }
        }
    }

    private mutating func perform(
        _ effect: AnnouncerCore.Effect, _ index: Int, _ now: MonotonicTime
    )
        -> AnnouncerCore.Input?
    {
        let hasStore = hosts[index].reachesStore && time >= electionEnd
        switch effect {
        case .probe:
            let isAnswered =
                hosts[index].isOnLink && (hasStranger || holders.contains { hosts[$0].isOnLink })
            return isAnswered || holders.contains(index) ? .answered(Self.address, by: "m") : nil
        // The kernel rounds a lifetime up.
        case .assign: hosts[index].assignedUntil = time + 2_250
        case .remove: hosts[index].assignedUntil = 0
        case .announce: hosts[index].announcements += 1
        case .openSession where hasStore:
            lastSession += 1
            sessions[lastSession] = time + 1_000
            return .opened(lastSession, asked: now)
        case .renew(let session) where hasStore:
            guard let end = sessions[session] else { return .expired(session) }
            sessions[session] = max(end, time + 1_000)
            return .renewed(session, asked: now)
        case .claim(let address, let session, let machine, let ports, let old)
        where hasStore && record?.revision ?? 0 == old:
            guard sessions[session] != nil else { return .expired(session) }
            let lease = AddressLease(
                .api, address, holder: "s\(index)", answeredBy: machine, openPorts: ports)
            record = AnnouncerCore.Record(lease, session: session, revision: revision + 1)
        case .release(_, let revision) where hasStore && record?.revision == revision: record = nil
        default: break
        }
        return nil
    }
}

struct AnnouncerTests {
    enum Loss: CaseIterable { case power, powerOfLeader, process, store, link }

    @Test(arguments: Loss.allCases, [0, 60, 120, 240] as [UInt64])
    func `The address moves within three seconds`(loss: Loss, phase: UInt64) throws {
        var lan = Lan()
        lan.run(for: 3_000 + phase)
        #expect(lan.holders.count == 1)
        let old = try #require(lan.holders.first)
        lan.hosts[old].reachesStore = false
        lan.hosts[old].isRunning = loss == .store || loss == .link
        lan.hosts[old].isOnLink = loss == .store || loss == .process
        if loss == .powerOfLeader { lan.elect() }
        let took = lan.run(for: 10_000) { $0.holders.contains { $0 != old } }
        #expect(took < 3_000)
        #expect(!lan.hosts[old].isOnLink || lan.holders.count == 1)
        lan.run(for: 3_000 - min(took, 3_000))
        let new = try #require(lan.holders.first)
        #expect(lan.holders.count == 1 && new != old && lan.hosts[new].announcements > 0)
    }

    @Test func `An election or a short stall does not interrupt the address`() {
        var lan = Lan()
        lan.run(for: 3_000)
        let holders = lan.holders
        lan.elect()
        #expect(lan.run(for: 4_000) { $0.holders != holders } == 4_000)
        lan.hosts[holders[0]].isRunning = false
        lan.run(for: 1_400)
        #expect(lan.record == nil)
        lan.hosts[holders[0]].isRunning = true
        #expect(lan.run(for: 4_000) { $0.holders != holders } == 4_000)
    }

    @Test func `A stranger's address is reported, and taken only when it is gone`() {
        var lan = Lan()
        lan.hasStranger = true
        #expect(lan.run(for: 20_000) { !$0.holders.isEmpty } == 20_000)
        #expect(lan.record?.lease.answeredBy == "m")
        lan.hasStranger = false
        lan.run(for: 10_000)
        #expect(lan.holders.count == 1 && lan.record?.lease.answeredBy == nil)
    }

    @Test func `A host hands over what it no longer wants, and idle hosts rest`() {
        var lan = Lan()
        lan.run(for: 3_000)
        let old = lan.holders[0]
        #expect(lan.hosts.count { $0.core.nextStep == nil } == 2)
        lan.hosts[old].inputs.append(.wanted([]))
        #expect(lan.run(for: 3_000) { !$0.holders.isEmpty && $0.holders != [old] } < 600)
    }

    @Test(arguments: 0..<3)
    func `A host that lacks a port has the address only while no other can`(able: Int) {
        var lan = Lan()
        lan.open(able == 0 ? 2 : 1, able == 1 ? 2 : 1, able == 2 ? 2 : 1)
        lan.run(for: 3_000) { !$0.holders.isEmpty }
        #expect(lan.holders == [able])
        lan.hosts[able].isRunning = false
        lan.hosts[able].isOnLink = false
        #expect(lan.run(for: 10_000) { $0.holders.contains { $0 != able } } < 3_000)
        lan.run(for: 3_000)
        let holders = lan.holders
        #expect(holders.count == 1 && lan.run(for: 10_000) { $0.holders != holders } == 10_000)
        lan.hosts[able].isRunning = true
        lan.hosts[able].isOnLink = true
        #expect(lan.run(for: 5_000) { $0.holders != holders } < 3_500)
        // Both hosts act on the same record, within one step of each other.
        lan.run(for: 10)
        #expect(lan.holders == [able] && lan.record?.lease.openPorts == 2)
    }

    @Test func `A new port moves the address only if its host cannot open it`() {
        var lan = Lan()
        lan.open(2, 1, 1)
        lan.run(for: 3_000)
        lan.open(2, 3, 3)
        lan.run(for: 2_000)
        lan.open(3, 3, 3)
        #expect(lan.run(for: 10_000) { $0.holders != [0] } == 10_000)
        lan.open(3, 3, 4)
        lan.run(for: 4_000)
        #expect(lan.holders == [2])
    }

    @Test func `A record that has lost its session is replaced`() throws {
        var lan = Lan()
        lan.run(for: 3_000)
        let old = try #require(lan.record)
        lan.record = AnnouncerCore.Record(old.lease, session: 0, revision: old.revision + 1)
        lan.run(for: 5_000)
        #expect(lan.holders.count == 1 && lan.record?.session ?? 0 != 0)
    }

    @Test(arguments: 0..<8 as Range<UInt64>)
    func `Under random faults no two hosts share the address for long`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var lan = Lan()
        var shared: UInt64 = 0
        for _ in 0..<40 {
            let index = random.below(3)
            switch random.below(6) {
            case 0: lan.hosts[index].isRunning.toggle()
            case 1: lan.hosts[index].reachesStore.toggle()
            case 2: lan.hosts[index].isOnLink.toggle()
            case 3: lan.elect()
            default: lan.restart(index)
            }
            for _ in 0..<random.below(400) {
                lan.run(for: 10)
                shared = lan.holders.count > 1 ? shared + 10 : 0
                if shared >= 3_000 { Issue.record("shared at \(lan.time)") }
            }
        }
        for index in 0..<3 {
            lan.hosts[index].isRunning = true
            lan.hosts[index].reachesStore = true
            lan.hosts[index].isOnLink = true
        }
        lan.run(for: 8_000)
        #expect(lan.holders.map { "s\($0)" } == [lan.record?.lease.holder])
    }
}
