import Basics
import Testing

@Suite struct DurationTextTests {
    @Test(arguments: [
        ("0", 0), ("-0", 0), ("+5s", 5_000_000_000), ("1h30m", 5_400_000_000_000),
        ("-1.5s", -1_500_000_000), (".5ms", 500_000), ("2.us", 2_000), ("1\u{b5}s", 1_000),
        ("1\u{3bc}s", 1_000), ("1.9ns", 1), ("0.100000000000000000000000h", 360_000_000_000),
        ("9223372036854775807ns", Int64.max), ("-9223372036854775808ns", Int64.min),
    ])
    func readsGoDurations(text: String, nanoseconds: Int64) {
        #expect(Duration(parsing: text)?.wholeNanoseconds == nanoseconds)
    }

    @Test(arguments: [
        "", "-", "5", "s", ".s", "1d", "1 s", "1e3s", "1h-1m", "--1s", "1..5s", "\u{663}s", "00",
        "9223372036854775808ns", "2562048h", "99999999999999999999999h",
    ])
    func refusesOtherText(text: String) {
        #expect(Duration(parsing: text) == nil)
    }

    @Test func flagsTakeDays() {
        #expect(Duration(parsing: "1d12h", allowsDays: true) == .seconds(129_600))
        #expect(Duration(parsing: "1000000d", allowsDays: true)?.wholeSeconds == 86_400_000_000)
        #expect(Duration(parsing: "1000000d", allowsDays: true)?.wholeNanoseconds == .max)
        #expect(Duration(parsing: "18446744073709551615d", allowsDays: true) == nil)
    }

    @Test func partsAddUp() {
        var random = SeededRandom(seed: 1)
        for _ in 0..<500 {
            let parts = (0..<3).map { _ in Int64.random(in: 0..<100_000, using: &random) }
            let duration = Duration(parsing: "\(parts[0])h\(parts[1])m\(parts[2])ms")
            let milliseconds = parts[0] * 3_600_000 + parts[1] * 60_000 + parts[2]
            #expect(duration?.wholeMilliseconds == milliseconds)
        }
    }
}
