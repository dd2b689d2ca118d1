import Basics
import History
import Objects
import Testing

struct LocalTimeTests {
    /// Paris in 2026, where it is half past midnight on 2 July.
    private func resolve(_ text: String) throws -> String? {
        let now = try #require(WallTime(rfc3339: "2026-07-01T22:30:00Z"))
        return try LocalTime.resolve(text, now: now) {
            ("2026-03-29T01"..<"2026-10-25T01").contains($0.rfc3339) ? 7200 : 3600
        }
    }

    @Test func `A time gets the offset of its own day`() throws {
        #expect(try resolve("0:05") == "2026-07-02T00:05:00+02:00")
        #expect(try resolve("2026-01-02 14:05:30.5") == "2026-01-02T14:05:30.5+01:00")
        #expect(try resolve("2026-03-29") == "2026-03-29T00:00:00+01:00")
    }

    @Test(arguments: ["", "42", "10m", "now", "25:00", "2026-02-30", "2026-01-02T14:05:30Z", "T:"])
    func `Other text is left to the server`(text: String) throws {
        #expect(try resolve(text) == nil)
    }

    @Test(arguments: ["2026-03-29 02:30", "2026-10-25T02:30"])
    func `A skipped or repeated time is refused`(text: String) {
        #expect(throws: APIError.self) { try resolve(text) }
    }

    @Test(arguments: 0..<50 as Range<UInt64>)
    func `What a clock shows in any zone is now`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let now = WallTime(seconds: .random(in: 1 << 20..<1 << 32, using: &random))
        let offset = 900 * Int64.random(in: -48...56, using: &random)
        let clock = String(now.adding(seconds: offset).rfc3339.suffix(9).dropLast())
        let text = try LocalTime.resolve(clock, now: now) { _ in offset }
        #expect(text.flatMap { WallTime(rfc3339: $0) } == now)
    }
}
