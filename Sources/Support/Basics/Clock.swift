import Glibc

/// Nanoseconds on a clock that never goes back; the origin is arbitrary.
public struct MonotonicTime: Sendable, Hashable, Comparable {
    public var nanoseconds: UInt64

    public init(nanoseconds: UInt64) {
        self.nanoseconds = nanoseconds
    }

    /// Reads CLOCK_MONOTONIC. Shells only: instances are given the time.
    public static func now() -> MonotonicTime {
        var time = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        return MonotonicTime(
            nanoseconds: UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec))
    }

    public static func < (left: MonotonicTime, right: MonotonicTime) -> Bool {
        left.nanoseconds < right.nanoseconds
    }

    public func advanced(milliseconds: UInt64) -> MonotonicTime {
        MonotonicTime(
            nanoseconds: nanoseconds.saturatingAdd(milliseconds.saturatingMultiply(1_000_000)))
    }

    /// Whole milliseconds since `earlier`; zero if `earlier` is later.
    public func milliseconds(since earlier: MonotonicTime) -> UInt64 {
        nanoseconds > earlier.nanoseconds ? (nanoseconds - earlier.nanoseconds) / 1_000_000 : 0
    }
}

/// Wall-clock time as the API shows it. Shells only: instances are given the time.
public struct WallTime: Sendable, Hashable, Comparable {
    /// Microseconds since 1970-01-01T00:00:00Z.
    public var microseconds: Int64

    /// The years 0 to 9999, which RFC 3339 can express. Computed times saturate at these limits,
    /// so the difference of two times never overflows.
    private static func clamped(_ microseconds: Int64) -> Int64 {
        min(max(microseconds, -62_167_219_200_000_000), 253_402_300_799_999_999)
    }

    public init(microseconds: Int64) {
        self.microseconds = microseconds
    }

    public init(seconds: Int64) {
        microseconds = Self.clamped(seconds.saturatingMultiply(1_000_000))
    }

    public static func now() -> WallTime {
        var time = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &time)
        return WallTime(
            microseconds: Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1_000)
    }

    public var seconds: Int64 {
        microseconds >= 0 ? microseconds / 1_000_000 : (microseconds + 1) / 1_000_000 - 1
    }

    public static func < (left: WallTime, right: WallTime) -> Bool {
        left.microseconds < right.microseconds
    }

    public func adding(seconds: Int64) -> WallTime {
        WallTime(
            microseconds: Self.clamped(
                microseconds.saturatingAdd(seconds.saturatingMultiply(1_000_000))))
    }

    /// `2006-01-02T15:04:05Z`, the form of `metav1.Time`.
    public var rfc3339: String { format(fraction: false) }

    /// `2006-01-02T15:04:05.000000Z`, the form of `metav1.MicroTime`.
    public var rfc3339Micro: String { format(fraction: true) }

    private func format(fraction: Bool) -> String {
        let total = seconds
        let days = total >= 0 ? total / 86_400 : (total - 86_399) / 86_400
        let second = total - days * 86_400
        let (year, month, day) = civil(fromDays: days)
        // Only a time that was never clamped has a year of another length.
        let start: String = (0...9999).contains(year) ? "" : padded(year, 4)
        let text = unsafe String(unsafeUninitializedCapacity: 27) { out in
            var count: Int = 0
            func put(_ value: Int64, _ width: Int, then mark: Unicode.Scalar) {
                var rest: Int64 = value
                for place in (count..<count + width).reversed() {
                    unsafe out[place] = 0x30 + UInt8(rest % 10)
                    rest /= 10
                }
                unsafe out[count + width] = UInt8(ascii: mark)
                count += width + 1
            }
            put(year, start.isEmpty ? 4 : 0, then: "-")
            put(month, 2, then: "-")
            put(day, 2, then: "T")
            put(second / 3600, 2, then: ":")
            put(second / 60 % 60, 2, then: ":")
            put(second % 60, 2, then: fraction ? "." : "Z")
            if fraction { put(microseconds &- total &* 1_000_000, 6, then: "Z") }
            return count
        }
        return start.isEmpty ? text : start + text
    }

    /// Reads `metav1.Time` and `metav1.MicroTime`, with `Z` or a numeric offset.
    public init?(rfc3339 text: String) {
        var text: String = text
        guard let time: WallTime = text.withUTF8({ WallTime(rfc3339: unsafe $0.span) }) else {
            return nil
        }
        self = time
    }

    /// The same for text that is not a string.
    public init?(rfc3339 bytes: Span<UInt8>) {
        guard bytes.count >= 20, bytes[4] == 0x2d, bytes[7] == 0x2d, bytes[13] == 0x3a,
            bytes[16] == 0x3a, bytes[10] == 0x54 || bytes[10] == 0x74,
            let year = number(bytes, 0..<4), let month = number(bytes, 5..<7),
            let day = number(bytes, 8..<10), let hour = number(bytes, 11..<13),
            let minute = number(bytes, 14..<16), let second = number(bytes, 17..<19),
            (1...12).contains(month), (1...31).contains(day), hour < 24, minute < 60, second < 61
        else { return nil }
        var position = 19
        var micro: Int64 = 0
        if bytes[position] == 0x2e {
            position += 1
            var scale: Int64 = 100_000
            while position < bytes.count, let digit = number(bytes, position..<position + 1) {
                micro += digit * scale
                scale /= 10
                position += 1
            }
        }
        guard let offset = zoneOffset(bytes.extracting(position...)) else { return nil }
        let days = daysFromCivil(year, month, day)
        guard civil(fromDays: days).2 == day else { return nil }
        let total = days * 86_400 + hour * 3600 + minute * 60 + second - offset
        self.init(microseconds: Self.clamped(total * 1_000_000 + micro))
    }
}

private func padded(_ value: Int64, _ width: Int) -> String {
    let text = String(value)
    return String(repeating: "0", count: max(0, width - text.count)) + text
}

private func number(_ text: Span<UInt8>, _ range: Range<Int>) -> Int64? {
    var value: Int64 = 0
    for index in range {
        let digit: UInt8 = text[index]
        guard digit >= 0x30, digit <= 0x39 else { return nil }
        value = value * 10 + Int64(digit - 0x30)
    }
    return value
}

private func zoneOffset(_ zone: Span<UInt8>) -> Int64? {
    if zone.count == 1, zone[0] == 0x5a || zone[0] == 0x7a { return 0 }
    guard zone.count == 6, zone[3] == 0x3a, zone[0] == 0x2b || zone[0] == 0x2d,
        let hours = number(zone, 1..<3), let minutes = number(zone, 4..<6)
    else { return nil }
    return (hours * 3600 + minutes * 60) * (zone[0] == 0x2b ? 1 : -1)
}

/// Proleptic Gregorian date of a day number, after Howard Hinnant's `civil_from_days`.
private func civil(fromDays days: Int64) -> (Int64, Int64, Int64) {
    let shifted = days + 719_468
    let era = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
    let dayOfEra = shifted - era * 146_097
    let yearOfEra =
        (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
    let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
    let shiftedMonth = (5 * dayOfYear + 2) / 153
    let month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
    let year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
    return (year, month, dayOfYear - (153 * shiftedMonth + 2) / 5 + 1)
}

private func daysFromCivil(_ year: Int64, _ month: Int64, _ day: Int64) -> Int64 {
    let shifted = month <= 2 ? year - 1 : year
    let era = (shifted >= 0 ? shifted : shifted - 399) / 400
    let yearOfEra = shifted - era * 400
    let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
    return era * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
}
