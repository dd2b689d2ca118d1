import Basics
import Destinations
import Testing

struct StepProgressTests {
    private struct Program {
        var (bytes, nanoseconds, unsent): (UInt64, UInt64, UInt64) = (5_000, 9_000_000, 70_000)
        var isRunnable: Bool = false

        var reading: [Int32: StepProgress.Program] {
            [
                7: StepProgress.Program(
                    bytes: bytes, runningNanoseconds: nanoseconds, isRunnable: isRunnable,
                    unsentBytes: unsent)
            ]
        }
    }

    @Test(arguments: UInt64(1)...20) func `Only work moves the counter`(seed: UInt64) {
        var (random, progress, program) = (SeededRandom(seed: seed), StepProgress(), Program())
        var worker: UInt64 = 1
        progress.observe(workerNanoseconds: worker, programs: program.reading)
        for _ in 0..<200 {
            let (before, wasRunnable): (UInt64, Bool) = (progress.counter, program.isRunnable)
            // What its timers do.
            program.bytes += UInt64(random.below(40))
            program.nanoseconds += UInt64(random.below(5_000_000))
            program.isRunnable = random.below(3) == 0
            let work: Int = random.below(8)
            switch work {
            case 0: worker += 1
            case 1: program.bytes += 500
            case 2: program.nanoseconds += 100_000_000
            case 3: program.unsent -= 1
            default: break
            }
            progress.observe(workerNanoseconds: worker, programs: program.reading)
            let isStarved: Bool = wasRunnable && program.isRunnable
            #expect((progress.counter != before) == (work < 4 || isStarved))
        }
    }

    @Test func `A new program is progress, and a sleeping worker without one makes none`() {
        var progress = StepProgress()
        for _ in 0..<3 { progress.observe(workerNanoseconds: 5, programs: [:]) }
        #expect(progress.counter == 1)
        for _ in 0..<3 { progress.observe(workerNanoseconds: 5, programs: Program().reading) }
        #expect(progress.counter == 2)
    }
}
