import Basics
import Documents
import Kinds
import Objects
import Testing

@Suite struct CronScheduleTests {
    static let times: [[String]] = [
        ["*/15 * * * *", "UTC", "2026-01-01T00:15", "2026-01-01T00:30"],
        ["0 6 * * MON-FRI", "Asia/Kolkata", "2026-01-02T12:00", "2026-01-05T00:30"],
        ["0 0 13 * 5", "UTC", "2026-01-09T00:00", "2026-01-13T00:00"],
        ["0 0 29 feb ?", "UTC", "2026-01-01T00:00", "2028-02-29T00:00"],
        ["@every 1h30m", "UTC", "2026-01-01T00:00", "2026-01-01T01:30"],
        ["30 2 * * *", "Europe/Paris", "2026-03-28T12:00", "2026-03-30T00:30"],
        ["0 0 * * 1", "Europe/Paris", "2026-03-28T12:00", "2026-03-29T22:00"],
        ["30 2 * * *", "Europe/Paris", "2026-10-25T00:30", "2026-10-25T01:30"],
    ]

    @Test(arguments: times) func nextTime(_ row: [String]) throws {
        let zone = try #require(CronTimeZone(row[1]))
        let start = try #require(WallTime(rfc3339: row[2] + ":00Z"))
        #expect(try CronSchedule(row[0]).next(after: start, in: zone)?.rfc3339 == row[3] + ":00Z")
    }

    @Test func impossibleDatesAndZones() throws {
        #expect(try CronSchedule("0 0 30 2 *").next(after: now) == nil)
        for name in ["", "Local", "Mars/Base", "GMT+2", "../UTC"] {
            #expect(CronTimeZone(name) == nil, "\(name)")
        }
    }

    @Test(arguments: [
        "", "* * * *", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "@every 5", "TZ=UTC @daily",
    ])
    func malformed(_ text: String) {
        #expect(throws: CronSchedule.ParseError.self) { try CronSchedule(text) }
    }
}
