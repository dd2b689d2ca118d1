import Basics
import ReplicaCore
import Simulator
import Testing

@Suite struct ServiceLimitTests {
    private let settings = ReplicaSettings(
        directory: "", clusterID: 1, name: "", members: [], seed: 1)

    private func serve(rounds: UInt64, every milliseconds: UInt64, isAside: Bool = false) throws {
        var limit = ServiceLimit()
        for round in 0..<rounds {
            let now = MonotonicTime(nanoseconds: round * milliseconds * 1_000_000)
            try limit.check(1, settings, isAside: isAside, now: now)
        }
    }

    @Test func longSilenceAndSteppingAsideAreViolationsAndAPauseIsNone() throws {
        try serve(rounds: 60, every: 50)
        try serve(rounds: 3, every: 60_000)
        #expect(throws: Violation.self) { try serve(rounds: 200, every: 50) }
        #expect(throws: Violation.self) { try serve(rounds: 1, every: 50, isAside: true) }
    }
}
