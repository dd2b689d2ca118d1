import AddressRecords
import Addresses
import Basics
import Testing

/// An address of the pool while hosts cannot reach the store or each other.
struct PartitionTests {
    private var lan = Lan(.pool)
    private let first: Int

    init() throws {
        lan.run(for: 3_000)
        first = try #require(lan.holders.first)
    }

    private mutating func stays(for duration: UInt64) -> Bool {
        lan.run(for: duration) { [first] in $0.holders != [first] } == duration
    }

    @Test mutating func `The holder serves on while the store has no quorum`() {
        lan.elect(after: 60_000)
        #expect(stays(for: 70_000))
    }

    @Test mutating func `A holder that stays away from the store is replaced without a gap`() {
        lan.hosts[first].reachesStore = false
        #expect(stays(for: 30_000))
        #expect(lan.run(for: 4_000) { $0.holders.isEmpty } == 4_000)
        #expect(lan.holders.count == 1 && lan.holders != [first])
    }

    @Test mutating func `Only the last holder takes the address again without the store`() {
        for index in 0..<3 {
            lan.restart(index)
            lan.hosts[index].assignedUntil = 0
            lan.hosts[index].reachesStore = false
        }
        lan.run(for: 5_000)
        #expect(stays(for: 10_000))
    }

    @Test mutating func `A report by another host does not block the address`() {
        lan.hosts[first].reachesStore = false
        lan.run(for: 6_000)
        lan.report(first)
        #expect(stays(for: 5_000))
        lan.hosts[first].reachesStore = true
        #expect(stays(for: 5_000))
        #expect(lan.holders.map { "s\($0)" } == [lan.record?.lease.holder])
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    mutating func `No fault of a bystander or the store moves the address`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        for _ in 0..<10 {
            let other = (first + 1 + random.below(2)) % 3
            switch random.below(4) {
            case 0: lan.hosts[other].isRunning.toggle()
            case 1: (lan.hosts[other].side, lan.hosts[other].reachesStore) = (1, false)
            case 2: lan.elect(after: UInt64(random.below(2_000)))
            default:
                lan.hosts[other].side = 0
                lan.restart(other)
            }
            // The holder may have been using the server that is gone.
            lan.hosts[first].reachesStore = random.chance(1, in: 2)
            #expect(stays(for: UInt64(random.below(2_000)) * 10))
            lan.hosts[first].reachesStore = true
            #expect(stays(for: 4_000))
        }
    }

    @Test(arguments: 0..<12 as Range<UInt64>)
    mutating func `After a partition, two hosts hold it for at most two seconds`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var doubles = 0
        for round in 0..<8 {
            for index in lan.holders {
                (lan.hosts[index].side, lan.hosts[index].reachesStore) = (1, false)
            }
            lan.run(for: round == 0 ? 4_000 : 0)
            for _ in 0..<round { disturb(&random) }
            // The link returns at once, and connections to the store later.
            for index in 0..<3 {
                (lan.hosts[index].side, lan.hosts[index].isRunning) = (0, true)
                if random.chance(1, in: 2) { lan.hosts[index].reachesStore = false }
            }
            if lan.holders.count > 1 { doubles += 1 }
            // The store's return can move the address once more, so all overlaps are added up.
            var shared = 0
            for tick in 0..<100 {
                for index in 0..<3 where tick == 30 { lan.hosts[index].reachesStore = true }
                lan.run(for: 100)
                // The address of a process that has just ended is the kernel's to remove.
                if lan.holders.count(where: { lan.hosts[$0].hasAssigned }) > 1 { shared += 100 }
                if round == 0, lan.holders.isEmpty { Issue.record("both gave way at \(lan.time)") }
            }
            #expect(shared <= 2_000, "at \(lan.time)")
            #expect(lan.holders.map { "s\($0)" } == [lan.record?.lease.holder], "at \(lan.time)")
            #expect(lan.holders == [lan.learnt[0]], "at \(lan.time)")
        }
        #expect(doubles > 0)
    }

    private mutating func disturb(_ random: inout SeededRandom) {
        let index = random.below(3)
        switch random.below(6) {
        case 0: lan.hosts[index].isRunning.toggle()
        case 1: lan.hosts[index].reachesStore.toggle()
        case 2: lan.hosts[index].side = random.below(3)
        case 3: lan.hosts[index].delay = UInt64(random.below(400))
        case 4: lan.elect(after: UInt64(random.below(3_000)))
        default: lan.restart(index)
        }
        lan.run(for: UInt64(random.below(400)) * 10)
    }
}
