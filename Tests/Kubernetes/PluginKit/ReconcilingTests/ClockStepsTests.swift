import Basics
import Reconciling
import Testing

struct ClockStepsTests {
    private func steps(_ readings: [(wall: Int64, monotonic: UInt64)]) -> ClockSteps {
        var steps = ClockSteps()
        for (wall, monotonic) in readings {
            steps.note(
                wall: WallTime(seconds: wall),
                monotonic: MonotonicTime(nanoseconds: monotonic * 1_000_000_000))
        }
        return steps
    }

    @Test func aStepForwardAgesNothing() {
        let steps = steps([(1000, 0), (1100, 100), (9110, 110), (9200, 200)])
        #expect(steps.corrected(WallTime(seconds: 1050)).seconds == 9050)
        #expect(steps.corrected(WallTime(seconds: 400)).seconds == 8400)
        #expect(steps.corrected(WallTime(seconds: 9150)).seconds == 9150)
        #expect(steps.steady(WallTime(seconds: 9200)).seconds == 1200)
        #expect(steps.cutoff(seconds: 150, now: WallTime(seconds: 9200)).seconds == 1050)
        #expect(steps.cutoff(seconds: 50, now: WallTime(seconds: 9200)).seconds == 9150)
    }

    @Test func aStepBackDelaysNothing() {
        let steps = steps([(9000, 0), (9100, 100), (1110, 110), (1200, 200)])
        #expect(steps.corrected(WallTime(seconds: 9050)).seconds == 1050)
        #expect(steps.corrected(WallTime(seconds: 1150)).seconds == 1150)
        #expect(steps.steady(WallTime(seconds: 1200)).seconds == 9200)
        #expect(steps.cutoff(seconds: 150, now: WallTime(seconds: 1200)).seconds == 1050)
        #expect(steps.cutoff(seconds: .max, now: WallTime(seconds: 1200)).seconds < 0)
    }
}
