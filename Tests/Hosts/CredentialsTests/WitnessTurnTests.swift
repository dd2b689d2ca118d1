import Basics
import Credentials
import Testing

@Suite struct WitnessTurnTests {
    /// What a witness at step 1 decides when it sees the servers at these steps, at these seconds.
    private func decisions(_ looks: KeyValuePairs<UInt64, [Int]>) -> [Bool] {
        var turn = WitnessTurn()
        return looks.map {
            turn.isDue(own: 1, servers: $1, now: MonotonicTime(nanoseconds: $0 * 1_000_000_000))
        }
    }

    @Test func `A witness restarts after the last server`() {
        #expect(
            decisions([0: [1, 1], 900: [1, 1], 901: [2, 1], 910: [2, 2]]) == [
                false, false, false, true,
            ])
    }

    @Test func `A skipped server holds a witness back for a minute`() {
        #expect(decisions([0: [0, 2], 59: [2, 0], 60: [0, 2]]) == [false, false, true])
    }

    @Test func `The minute begins again with each server that moves`() {
        #expect(
            decisions([0: [0, 1, 2], 50: [0, 2, 2], 100: [0, 2, 2], 110: [0, 2, 2]]) == [
                false, false, false, true,
            ])
    }
}
