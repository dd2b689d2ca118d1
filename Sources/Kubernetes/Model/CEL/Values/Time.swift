import Basics
import TimeZones

/// Timestamps and durations in nanoseconds, on the proleptic Gregorian calendar.
enum Time {
    static let second: Int128 = 1_000_000_000
    /// The years 1 to 9999.
    static let range: Range<Int128> = -62_135_596_800_000_000_000..<253_402_300_800_000_000_000

    /// By the start of a unit's word.
    private static let wordNanoseconds: [String: UInt128] = [
        "nano": 1, "micro": 1_000, "milli": 1_000_000, "sec": 1_000_000_000,
        "min": 60_000_000_000, "hour": 3_600_000_000_000, "hr": 3_600_000_000_000,
        "day": 86_400_000_000_000, "week": 604_800_000_000_000,
    ]

    /// Days from 1970 to the first day of a month, where month 13 is the next January.
    static func days(year: Int, month: Int) -> Int {
        // Years start in March, and are shifted by one 400-year cycle to stay positive.
        let years: Int = (month <= 2 ? year - 1 : year) + 400
        let leapDays: Int = years / 4 - years / 100 + years / 400
        let months: Int = (month + 9) % 12
        let inYear: Int = (153 * months + 2) / 5
        return years * 365 + leapDays + inYear - 865_565
    }

    /// Parses RFC 3339.
    static func timestamp(_ text: String) -> Int128? {
        guard let numbers: [Int] = fields(String(text.prefix(19)), "0000-00-00T00:00:00"),
            (1...12).contains(numbers[1]), numbers[2] >= 1, numbers[3] < 24, numbers[4] < 60,
            numbers[5] < 60
        else { return nil }
        let day: Int = days(year: numbers[0], month: numbers[1]) + numbers[2] - 1
        var rest: Substring = text.dropFirst(19)
        guard day < days(year: numbers[0], month: numbers[1] + 1),
            let nanos: Int128 = rest.first == "." ? number(&rest) : 0,
            rest.first?.isNumber == false, let zone: Int = rest == "Z" ? 0 : offset(String(rest))
        else { return nil }
        let minutes: Int = numbers[3] * 60 + numbers[4]
        let seconds: Int = day * 86_400 + minutes * 60 + numbers[5]
        return Int128(seconds - zone) * second + nanos
    }

    /// The numbers in a text that follows `layout`, where 0 stands for a digit.
    private static func fields(_ text: String, _ layout: String) -> [Int]? {
        let shape: [Unicode.Scalar] = text.unicodeScalars.map { $0.isDigit ? "0" : $0 }
        guard shape.elementsEqual(layout.unicodeScalars) else { return nil }
        return text.split { !$0.isNumber }.compactMap { Int($0) }
    }

    private static func offset(_ text: String) -> Int? {
        let hasSign: Bool = text.first == "+" || text.first == "-"
        guard let numbers: [Int] = fields(String(text.dropFirst(hasSign ? 1 : 0)), "00:00") else {
            return nil
        }
        let minutes: Int = numbers[0] * 60 + numbers[1]
        return minutes * (text.first == "-" ? -60 : 60)
    }

    /// Consumes a decimal number and returns it in billionths.
    private static func number(_ rest: inout Substring) -> Int128? {
        let text: Substring = rest.prefix { $0 == "." || $0.isNumber }
        rest = rest[text.endIndex...]
        let (whole, tail) = String(text).cut(".")
        let fraction: String = tail ?? ""
        guard (whole + fraction).isDigits else { return nil }
        return Int128(whole + (fraction + "000000000").prefix(9))
    }

    /// Parses Go's syntax, such as `-1h2.5s`.
    static func duration(_ text: String) -> Int64? {
        Duration(parsing: text)?.wholeNanoseconds
    }

    /// The `duration` format of schemas also has spaces, words, days and weeks.
    static func schemaDuration(_ text: String) -> Int64? {
        Duration(parsing: text.lowercased().filter { $0 != " " }) { name in
            let word: Substring = ["d": "day", "w": "week", "wk": "week"][name] ?? name
            return wordNanoseconds.first { word.hasPrefix($0.key) }?.value
        }?.wholeNanoseconds
    }

    static func text(duration: Int64) -> String {
        let (seconds, nanos) = duration.magnitude.quotientAndRemainder(dividingBy: 1_000_000_000)
        return "\(duration < 0 ? "-" : "")\(seconds)\(fraction(Int(nanos)))s"
    }

    static func text(timestamp: Int128) -> String {
        let time = CivilTime(timestamp)
        let numbers: [Int] = [time.month, time.day, time.hour, time.minute, time.second]
        var text = String(time.year).padded(to: 4)
        for (separator, number) in zip("--T::", numbers) {
            text += "\(separator)\(String(number).padded(to: 2))"
        }
        return text + fraction(time.nanosecond) + "Z"
    }

    private static func fraction(_ nanos: Int) -> String {
        var digits = String(nanos).padded(to: 9)
        while digits.last == "0" { digits.removeLast() }
        return digits.isEmpty ? "" : "." + digits
    }

    /// `zone` is an offset such as `-02:30` or a name such as `Europe/Paris`.
    static func local(_ timestamp: Int128, zone: String) throws -> CivilTime {
        let seconds = Int64(clamping: timestamp / second)
        guard
            let shift: Int64 = offset(zone).map({ Int64($0) })
                ?? (ZoneDatabase.zone(named: zone) ?? ZoneRules(offsetName: zone))?.offset(
                    at: seconds)
        else { throw CELError("unknown time zone \(zone)") }
        return CivilTime(timestamp + Int128(shift) * second)
    }
}

struct CivilTime {
    let unixSeconds: Int
    let nanosecond: Int
    private let days: Int
    private(set) var year: Int
    private(set) var month: Int = 12

    init(_ timestamp: Int128) {
        nanosecond = Int((timestamp % Time.second + Time.second) % Time.second)
        unixSeconds = Int(clamping: (timestamp - Int128(nanosecond)) / Time.second)
        days = (unixSeconds < 0 ? unixSeconds - 86_399 : unixSeconds) / 86_400
        year = 1972 + days / 365
        while Time.days(year: year, month: 1) > days { year -= 1 }
        while Time.days(year: year, month: month) > days { month -= 1 }
    }

    private var secondOfDay: Int { unixSeconds - days * 86_400 }
    var day: Int { days - Time.days(year: year, month: month) + 1 }
    var daysIntoYear: Int { days - Time.days(year: year, month: 1) }
    /// Sunday is 0.
    var weekday: Int { (days % 7 + 11) % 7 }
    var hour: Int { secondOfDay / 3600 }
    var minute: Int { secondOfDay / 60 % 60 }
    var second: Int { secondOfDay % 60 }
}
