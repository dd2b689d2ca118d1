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
        } else if let past = Duration(parsing: text, allowsDays: true), past >= .zero {
            let age: Int64 = past.wholeNanoseconds / 1_000
            self = .time(WallTime(microseconds: max(0, now.microseconds.saturatingSubtract(age))))
        } else {
            return nil
        }
    }
}
