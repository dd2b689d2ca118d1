package import Basics
import Kinds

/// The times at which a CronJob is due.
package struct CronTimetable {
    private let schedule: CronSchedule
    private let zone: CronTimeZone
    /// `@every` counts from the previous run instead of following the calendar.
    private let isInterval: Bool

    /// Nil if the schedule or the zone is invalid.
    package init?(_ text: String, zone name: String?) {
        let found: CronTimeZone? = if let name { CronTimeZone(name) } else { CronTimeZone.utc }
        guard let found, let parsed = try? CronSchedule(text) else { return nil }
        schedule = parsed
        zone = found
        isInterval = text.contains("@every")
    }

    package func next(after time: WallTime) -> WallTime? { schedule.next(after: time, in: zone) }

    /// Whether `(start, now]` has more than `count` due times.
    func isDue(moreThan count: Int, after start: WallTime, now: WallTime) -> Bool {
        var time: WallTime = start
        for _ in 0...count {
            guard let later: WallTime = next(after: time), later <= now else { return false }
            time = later
        }
        return true
    }

    /// The last due time in `(start, now]`, found without visiting each missed one.
    package func latest(after start: WallTime, now: WallTime) -> WallTime? {
        guard var found: WallTime = next(after: start), found <= now else { return nil }
        if isInterval {
            let period: Int64 = found.seconds - start.seconds
            return found.adding(seconds: (now.seconds - found.seconds) / period * period)
        }
        // Nothing is due in (end, now].
        var end: Int64 = now.seconds
        while found.seconds < end {
            let middle: Int64 = found.seconds + (end - found.seconds) / 2
            if let later: WallTime = next(after: WallTime(seconds: middle)), later <= now {
                found = later
            } else {
                end = middle
            }
        }
        return found
    }
}
