import ArgumentParser
import Backup
import Basics
import Glibc
import History
import Objects

/// A point in the past on the command line.
enum MomentArgument {
    /// Durations count from here, so that an argument means one time however often it is read.
    private static let start: WallTime = .now()

    /// Reads `--to-time`. It takes all that `undo --to` takes, but a number is always seconds since
    /// 1970, and a date and time with seconds needs its zone unless the user's is UTC. Scripts mean
    /// UTC by that spelling, and people their local time.
    static func restoreTime(_ text: String) throws(ValidationError) -> WallTime {
        if let time = WallTime(written: text) {
            if (try? zoned(text)) != text, offset(at: time) != 0 {
                throw ValidationError(
                    "--to-time \(text) may be UTC or local time; add Z or an offset such as +01:00")
            }
            return time
        }
        if case .time(let time)? = Moment(try zoned(text), now: start) { return time }
        throw ValidationError(
            "--to-time is a time as 2026-11-22T20:47:39.5Z or 14:05, or a duration ago as 10m, "
                + "not \(text)")
    }

    /// Reads `--to` as `martlet undo` does, for a command that has no API server to do it.
    static func moment(_ text: String) throws(ValidationError) -> Moment {
        if let moment = Moment(try zoned(text), now: start) { return moment }
        throw ValidationError(
            "--to is a revision, a duration ago as 10m, or a time as 14:05 or "
                + "2026-11-22T20:47:39Z, not \(text)")
    }

    /// Gives a local time the user's zone, which the server does not know. Other text stays.
    static func zoned(_ text: String) throws(ValidationError) -> String {
        do {
            return try LocalTime.resolve(text, now: start, offset: offset) ?? text
        } catch {
            throw ValidationError(error.message)
        }
    }

    private static func offset(at moment: WallTime) -> Int64 {
        var seconds = time_t(moment.microseconds / 1_000_000)
        var parts = unsafe tm()
        _ = unsafe localtime_r(&seconds, &parts)
        return Int64(unsafe parts.tm_gmtoff)
    }
}
