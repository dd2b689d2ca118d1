import BackupPlanner
import Glibc
import Testing

struct YearTests {
    /// `MARTLET_TEST_LONG` runs 1,000 seeds.
    @Test func noLastGoodCopyIsDroppedAndHealthIsNeverBetterThanTheTruth() {
        let count: UInt64 = unsafe getenv("MARTLET_TEST_LONG") == nil ? 30 : 1_000
        var steps: Set<BackupAction.Step> = []
        var setbacks = 0
        for seed in 1...count {
            var year = SimulatedYear(seed: seed)
            #expect(throws: Never.self, "seed \(seed)") { try year.run() }
            steps.formUnion(year.counts.keys)
            setbacks += year.setbacks
        }
        #expect(steps == Set(BackupAction.Step.allCases))
        #expect(setbacks > 0)
    }
}
