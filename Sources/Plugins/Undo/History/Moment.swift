public import Basics

/// A point in the cluster's past, as a user writes it.
public enum Moment: Sendable, Equatable {
    case revision(Int64)
    case time(WallTime)

    /// A revision, a duration before `now` such as `1h30m`, `now`, or an RFC 3339 time, which
    /// may have a space for its `T`.
    public init?(_ text: String, now: WallTime) {
        if let revision = Int64(text) {
            guard revision >= 0 else { return nil }
            self = .revision(revision)
        } else if let time: WallTime = text == "now"
            ? now : WallTime(rfc3339: text.replacing(" ", with: "T"))
        {
            self = .time(time)
        } else if let past = Duration(parsing: text, allowsDays: true), past >= .zero {
            let age: Int64 = past.wholeNanoseconds / 1_000
            self = .time(WallTime(microseconds: max(0, now.microseconds.saturatingSubtract(age))))
        } else {
            return nil
        }
    }

    /// A number from 1,000,000,000 on that the store has not reached is in seconds since 1970.
    package func resolvingSeconds(newestRevision: Int64) -> Moment {
        guard case .revision(let number) = self, number > newestRevision,
            (1_000_000_000..<10_000_000_000).contains(number)
        else { return self }
        return .time(WallTime(seconds: number))
    }
}
