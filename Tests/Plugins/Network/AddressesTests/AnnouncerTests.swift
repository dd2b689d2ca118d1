import AddressRecords
import Addresses
import Basics
import Testing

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

    @Test(arguments: AddressLease.Scope.allCases)
    func `A stranger's address is reported, and taken only when it is gone`(
        scope: AddressLease.Scope
    ) {
        var lan = Lan(scope)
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
        lan.hosts[old].inputs.append(.wanted([:]))
        #expect(lan.run(for: 3_000) { !$0.holders.isEmpty && $0.holders != [old] } < 600)
    }

    @Test(arguments: 0..<3)
    func `A host that lacks a port has the address only while no other can`(able: Int) {
        var lan = Lan(.pool)
        lan.open(on: able)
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
        #expect(lan.holders == [able] && lan.record?.lease.handsOver == false)
    }

    @Test func `A new port moves the address only if its host cannot open it`() {
        var lan = Lan(.pool)
        lan.open(on: 0)
        lan.run(for: 3_000)
        lan.open(on: 1, 2)
        lan.run(for: 2_000)
        lan.open(on: 0, 1, 2)
        #expect(lan.run(for: 10_000) { $0.holders != [0] } == 10_000)
        lan.open(on: 2)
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
