/// A POSIX `TZ` value such as `CET-1CEST,M3.5.0,M10.5.0/3`, with the extensions of RFC 8536.
struct YearlyRule: Sendable {
    private enum Day: Sendable {
        /// Week 5 is the last; weekday 0 is Sunday.
        case weekday(month: Int64, week: Int64, weekday: Int64)
        /// From 1, never counting 29 February.
        case julian(Int64)
        /// From 0.
        case ordinal(Int64)
    }

    private struct Change: Sendable {
        let day: Day
        /// Seconds from that day's midnight in UTC.
        let time: Int64
        let offset: Int64
    }

    private let standard: Int64
    private var changes: [Change] = []

    init?(_ text: String) {
        let parts: [Substring] = text.split(separator: ",", omittingEmptySubsequences: false)
        var rest: Substring = parts[0]
        guard Self.skipName(&rest), let behind: Int64 = Self.time(&rest) else { return nil }
        standard = -behind
        if rest.isEmpty, parts.count == 1 { return }
        guard parts.count == 3, Self.skipName(&rest) else { return nil }
        let summer: Int64 = -(Self.time(&rest) ?? behind - 3_600)
        guard rest.isEmpty, let start = Self.change(parts[1], from: standard, to: summer),
            let end = Self.change(parts[2], from: summer, to: standard)
        else { return nil }
        changes = [start, end]
    }

    func offset(at time: Int64) -> Int64 {
        // The calendar repeats after 400 years, weekdays included.
        let time: Int64 = time % (146_097 * 86_400)
        let year: Int64 = 1_970 + time / 31_556_952
        var latest: (time: Int64, offset: Int64) = (.min, standard)
        for year in year - 3...year + 1 {
            for change in changes {
                let moment: Int64 = Self.days(to: change.day, of: year) * 86_400 + change.time
                if moment <= time, moment >= latest.time { latest = (moment, change.offset) }
            }
        }
        return latest.offset
    }

    /// From 1970 to the first of a month, which may be 13.
    private static func days(toMonth month: Int64, of year: Int64) -> Int64 {
        let (year, month) = month < 3 ? (year - 1, month + 9) : (year, month - 3)
        return year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 - 719_468
    }

    private static func days(to day: Day, of year: Int64) -> Int64 {
        switch day {
        case .ordinal(let number): return days(toMonth: 1, of: year) + number
        case .julian(let number) where number < 60: return days(toMonth: 1, of: year) + number - 1
        case .julian(let number): return days(toMonth: 3, of: year) + number - 60
        case .weekday(let month, let week, let weekday):
            let first: Int64 = days(toMonth: month, of: year)
            // 1 January 1970 was a Thursday.
            let found: Int64 = first + ((weekday - 4 - first) % 7 + 7) % 7 + (week - 1) * 7
            return found < days(toMonth: month + 1, of: year) ? found : found - 7
        }
    }

    private static func change(_ text: Substring, from old: Int64, to new: Int64) -> Change? {
        let date: Substring = text.prefix { $0 != "/" }
        var rest: Substring = date == text ? "2" : text.dropFirst(date.count + 1)
        let digits: Substring = date.first == "M" || date.first == "J" ? date.dropFirst() : date
        guard let time: Int64 = time(&rest), rest.isEmpty,
            let numbers: [Int64] = numbers(digits, separator: "."),
            numbers.count == (date.first == "M" ? 3 : 1)
        else { return nil }
        let day: Day =
            switch date.first {
            case "M": .weekday(month: numbers[0], week: numbers[1], weekday: numbers[2])
            case "J": .julian(numbers[0])
            default: .ordinal(numbers[0])
            }
        return Change(day: day, time: time - old, offset: new)
    }

    private static func skipName(_ rest: inout Substring) -> Bool {
        let count: Int = rest.count
        rest = rest.first == "<" ? rest.drop { $0 != ">" }.dropFirst() : rest.drop { $0.isLetter }
        return rest.count < count
    }

    /// Consumes `[+-]h[:m[:s]]`.
    private static func time(_ rest: inout Substring) -> Int64? {
        let unsigned: Substring = rest.first == "+" || rest.first == "-" ? rest.dropFirst() : rest
        let text: Substring = unsigned.prefix { $0.isNumber || $0 == ":" }
        guard let fields: [Int64] = numbers(text, separator: ":"), fields.count <= 3 else {
            return nil
        }
        let sign: Int64 = rest.first == "-" ? -1 : 1
        rest = unsigned[text.endIndex...]
        let units: [Int64] = [3_600, 60, 1]
        return sign * zip(fields, units).reduce(0) { $0 + $1.0 * $1.1 }
    }

    private static func numbers(_ text: Substring, separator: Character) -> [Int64]? {
        let parts: [Substring] = text.split(separator: separator, omittingEmptySubsequences: false)
        let numbers: [Int64] = parts.compactMap { UInt16($0) }.map { Int64($0) }
        return numbers.count == parts.count ? numbers : nil
    }
}
