import Basics
import Fairness
import Testing

@Suite struct PriorityLevelTests {
    private func make(seats: Int, queues: Int = 64) -> PriorityLevel {
        var level = PriorityLevel()
        level.limits.seats = seats
        level.limits.queues = queues
        level.limits.handSize = 2
        level.limits.queueLength = 5
        return level
    }

    @Test func aFloodIsRejectedAndAnotherFlowOvertakesIt() {
        var level = make(seats: 1)
        let flood = (UInt64(0)..<100).map { level.arrive($0, flow: 1, width: 1) }
        #expect(flood.firstIndex(of: .rejected) == 11)
        let other = level.arrive(100, flow: 2, width: 1)
        #expect(other == .queued)
        var order: [UInt64] = [0]
        for index in 0..<3 {
            level.leave(order[index])
            order += level.dispatch()
        }
        #expect(order == [0, 1, 2, 100])
    }

    @Test func seatsAreNeitherExceededNorLost() {
        var random = SeededRandom(seed: 1)
        var level = make(seats: 24, queues: 4)
        var present: [UInt64] = []
        for ticket in UInt64(0)..<2000 {
            _ = level.arrive(ticket, flow: random.next() % 5, width: ticket % 3 == 0 ? 4 : 1)
            present.append(ticket)
            if present.count > 30 { level.leave(present.remove(at: Int(random.next() % 30))) }
            _ = level.dispatch()
            let least: Int = level.waitingCount > 0 ? 21 : 0
            #expect((least...24).contains(level.occupied))
        }
        for ticket in present { level.leave(ticket) }
        #expect(level.isIdle)
        #expect(level.occupied == 0)
    }

    @Test func onlyUnusedLendableSeatsAreBorrowed() {
        var levels = ["idle": make(seats: 10), "busy": make(seats: 1), "capped": make(seats: 1)]
        levels["idle"]?.limits.lendable = 6
        levels["capped"]?.limits.borrowable = 1
        for ticket in UInt64(0)..<10 {
            for name in ["busy", "capped"] { _ = levels[name]?.arrive(ticket, flow: 1, width: 1) }
        }
        PriorityLevel.share(&levels)
        #expect(levels.mapValues(\.borrowed) == ["idle": 0, "busy": 5, "capped": 1])
        for ticket in UInt64(0)..<10 { _ = levels["idle"]?.arrive(ticket, flow: 1, width: 1) }
        PriorityLevel.share(&levels)
        #expect(levels["busy"]?.borrowed == 0)
    }
}
