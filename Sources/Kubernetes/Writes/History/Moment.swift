public import Basics

/// A point in the cluster's past, as a user writes it.
public enum Moment: Sendable, Equatable {
    case revision(Int64)
    case time(WallTime)

    /// A revision, a duration before `now` such as `1h30m`, `now`, or an RFC 3339 time.
    public init?(_ text: String, now: WallTime) {
        if let revision = Int64(text) {
            guard revision >= 0 else { return nil }
            self = .revision(revision)
        } else if let time: WallTime = text == "now" ? now : WallTime(rfc3339: text) {
            self = .time(time)
        } else if let seconds: Double = Self.seconds(text) {
            let age = Int64(saturating: seconds * 1_000_000)
            self = .time(WallTime(microseconds: max(0, now.microseconds.saturatingSubtract(age))))
        } else {
            return nil
        }
    }

    private static func seconds(_ text: String) -> Double? {
        let units: [Substring: Double] = ["ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86_400]
        var rest: Substring = text[...]
        var sum: Double = 0
        repeat {
            let number: Substring = rest.prefix { $0.isNumber || $0 == "." }
            let unit: Substring = rest[number.endIndex...].prefix { $0.isLetter }
            guard let count = Double(number), let factor: Double = units[unit] else { return nil }
            sum += count * factor
            rest = rest[unit.endIndex...]
        } while !rest.isEmpty
        return sum
    }
}
