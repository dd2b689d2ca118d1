public import Basics

/// A CronJob's schedule: five cron fields, a macro such as `@daily`, or `@every 1h30m`.
public struct CronSchedule: Sendable {
    public struct ParseError: Error, Sendable, CustomStringConvertible {
        public let description: String
    }

    /// The values that one cron field matches.
    private struct Values {
        var bits: UInt64 = 0
        var isWildcard: Bool = false

        func contains(_ value: Int64) -> Bool { bits >> value & 1 == 1 }
    }

    private enum Form {
        case interval(seconds: Int64)
        case fields(minutes: Values, hours: Values, days: Values, months: Values, weekdays: Values)
    }

    private static let macros: [String: String] = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *",
        "@weekly": "0 0 * * 0", "@daily": "0 0 * * *", "@midnight": "0 0 * * *",
        "@hourly": "0 * * * *",
    ]
    private static let monthNames: [String] = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ]
    private static let dayNames: [String] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]

    private let form: Form

    public init(_ text: String) throws(ParseError) {
        if text.contains("TZ") {
            throw ParseError(description: "set the time zone in spec.timeZone")
        }
        let words: [Substring] = (Self.macros[text] ?? text).split(whereSeparator: \.isWhitespace)
        if words.count == 2, words[0] == "@every" {
            form = .interval(seconds: try Self.duration(words[1]))
            return
        }
        guard words.count == 5 else {
            throw ParseError(
                description: "expected 5 fields or a macro such as @daily, found \(words.count)")
        }
        form = try .fields(
            minutes: Self.values(words[0], 0...59), hours: Self.values(words[1], 0...23),
            days: Self.values(words[2], 1...31),
            months: Self.values(words[3], 1...12, Self.monthNames),
            weekdays: Self.values(words[4], 0...6, Self.dayNames))
    }

    /// The first scheduled time after `time`; nil if there is none within eight years.
    ///
    /// A local time that daylight saving skips does not fire, and a repeated one fires twice.
    public func next(after time: WallTime, in zone: CronTimeZone = .utc) -> WallTime? {
        switch form {
        case .interval(let seconds):
            let result = WallTime(seconds: time.seconds.saturatingAdd(seconds))
            return result.seconds > time.seconds ? result : nil
        case .fields(let minutes, let hours, let days, let months, let weekdays):
            var candidate: Int64 = time.seconds - Self.remainder(time.seconds, 60) + 60
            let end: Int64 = time.adding(seconds: 8 * 366 * 86400).seconds
            while candidate < end {
                let local: Int64 = candidate + zone.offset(at: candidate)
                let second: Int64 = Self.remainder(local, 86400)
                let date: [Int64] = WallTime(seconds: local).rfc3339.prefix(10).split(
                    separator: "-"
                ).compactMap { Int64($0) }
                guard date.count == 3 else { return nil }
                let isDay: Bool = days.contains(date[2])
                let isWeekday: Bool = weekdays.contains(
                    Self.remainder((local - second) / 86400 + 4, 7))
                // When both day fields are restricted, either may match.
                let matches: Bool =
                    days.isWildcard || weekdays.isWildcard ? isDay && isWeekday : isDay || isWeekday
                let toNextHour: Int64 = 3600 - second % 3600
                if !matches || !months.contains(date[1]) {
                    // Stops short of midnight, because the clocks may move forward on the way.
                    candidate += max(22 * 3600 - second, toNextHour)
                } else if !hours.contains(second / 3600) {
                    candidate += toNextHour
                } else if !minutes.contains(second / 60 % 60) {
                    candidate += 60
                } else {
                    return WallTime(seconds: candidate)
                }
            }
            return nil
        }
    }

    private static func remainder(_ value: Int64, _ divisor: Int64) -> Int64 {
        (value % divisor + divisor) % divisor
    }

    private static func values(
        _ field: Substring, _ range: ClosedRange<Int>, _ names: [String] = []
    ) throws(ParseError) -> Values {
        func number(_ word: Substring) -> Int {
            names.firstIndex(of: word.lowercased()).map { $0 + range.lowerBound } ?? Int(word) ?? -1
        }
        var result = Values()
        for item in field.split(separator: ",") {
            let parts: [Substring] = item.split(separator: "/", omittingEmptySubsequences: false)
            let isWildcard: Bool = parts[0] == "*" || parts[0] == "?"
            var bounds: [Int] =
                isWildcard
                ? [range.lowerBound, range.upperBound]
                : parts[0].split(separator: "-", omittingEmptySubsequences: false).map(number)
            if bounds.count == 1 { bounds.append(parts.count > 1 ? range.upperBound : bounds[0]) }
            let step: Int = parts.count > 1 ? Int(parts[1]) ?? 0 : 1
            guard parts.count <= 2, bounds.count == 2, step > 0, bounds[0] <= bounds[1],
                bounds.allSatisfy({ range.contains($0) })
            else {
                throw ParseError(
                    description: "'\(item)' is not a value, range or step in "
                        + "\(range.lowerBound)-\(range.upperBound)")
            }
            for value in stride(from: bounds[0], through: bounds[1], by: min(step, 64)) {
                result.bits |= 1 << value
            }
            if isWildcard, step == 1 { result.isWildcard = true }
        }
        return result
    }

    private static func duration(_ text: Substring) throws(ParseError) -> Int64 {
        guard let interval = Duration(parsing: text) else {
            throw ParseError(description: "'\(text)' is not a duration, such as 1h30m")
        }
        return max(1, interval.wholeSeconds)
    }
}
