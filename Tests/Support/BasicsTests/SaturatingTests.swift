import Basics
import Testing

@Suite struct SaturatingTests {
    @Test func `Every pair of bytes gives the clamped exact result`() {
        var wrong = 0
        for left in Int8.min...Int8.max {
            for right in Int8.min...Int8.max {
                let (a, b) = (Int(left), Int(right))
                if left.saturatingAdd(right) != Int8(clamping: a + b) { wrong += 1 }
                if left.saturatingSubtract(right) != Int8(clamping: a - b) { wrong += 1 }
                if left.saturatingMultiply(right) != Int8(clamping: a * b) { wrong += 1 }
            }
        }
        #expect(wrong == 0)
        #expect(UInt8(1).saturatingSubtract(2) == 0)
    }

    @Test func `Doubles convert without trapping`() {
        let values: [Double] = [.nan, .infinity, -1e300, -1.9]
        #expect(values.map { Int64(saturating: $0) } == [0, .max, .min, -1])
    }

    @Test func `Times stay within the years of RFC 3339`() {
        #expect(WallTime(seconds: 1).adding(seconds: .max).rfc3339 == "9999-12-31T23:59:59Z")
        #expect(WallTime(seconds: .min).rfc3339 == "0000-01-01T00:00:00Z")
        #expect(WallTime(rfc3339: "2026-02-30T00:00:00Z") == nil)
        #expect(MonotonicTime(nanoseconds: 1).advanced(milliseconds: .max).nanoseconds == .max)
    }
}
