import CRI
import Testing

struct ExecReaperTests {
    @Test func findsAnAbandonedExecBetweenLiveOnes() {
        let execs: [ExecReaper.Exec] = [(10, false), (20, true), (30, false)]
        #expect(ExecReaper.abandoned(starts: [5, 12, 22, 33], execs: execs) == [2])
    }

    @Test func sparesAProcessThatSomebodyElseStarted() {
        #expect(ExecReaper.abandoned(starts: [12, 50], execs: [(10, true)]).isEmpty)
    }

    /// Three execs, with every combination of begin, delay and abandonment.
    @Test func neverPicksALiveExec() {
        for bits in 0..<(1 << 12) {
            let parts: [Int] = [bits & 15, (bits >> 4) & 15, bits >> 8]
            let execs: [ExecReaper.Exec] = parts.map { ($0 & 3, $0 >= 8) }
            let starts: [Int] = parts.map { (part: Int) -> Int in part % 4 + (part & 4) / 2 }
            let picked: [Int] = ExecReaper.abandoned(starts: starts, execs: execs)
            let wrong: [Int] = picked.filter { !execs[$0].isAbandoned }
            #expect(wrong.isEmpty)
            if parts.allSatisfy({ $0 >= 8 }) { #expect(picked.count == 3) }
        }
    }
}
