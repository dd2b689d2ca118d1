import Basics
import Host
import Testing
import TimeZones

@Suite struct ZoneTests {
    /// A file without changes, in which the rule decides.
    static func file(rule: String) -> Bytes {
        let counts = Bytes(repeating: 0, count: 35) + [1, 0, 0, 0, 1]
        let block = Bytes("TZif".utf8) + counts + Bytes(repeating: 0, count: 7)
        return block + block + Bytes("\n\(rule)\n".utf8)
    }

    static func seconds(_ text: String) throws -> Int64 {
        try #require(WallTime(rfc3339: text + "Z")).microseconds / 1_000_000
    }

    @Test(arguments: [
        ("Europe/Paris", "2026-03-29T01:00:00", 60, 120),
        ("Europe/Paris", "2100-10-31T01:00:00", 120, 60),
        ("America/New_York", "2006-04-02T07:00:00", -300, -240),
        ("Australia/Lord_Howe", "2050-04-02T15:00:00", 660, 630),
        ("Pacific/Apia", "2011-12-30T10:00:00", -600, 840),
        ("Etc/GMT+2", "2026-01-01T00:00:00", -120, -120),
        ("PST", "2026-03-08T10:00:00", -480, -420),
        ("IST", "2026-01-01T00:00:00", 330, 330),
        ("SystemV/EST5", "2026-07-01T00:00:00", -300, -300),
        ("SystemV/EST5EDT", "2026-04-26T07:00:00", -300, -240),
    ])
    func changes(name: String, time: String, before: Int, after: Int) throws {
        let zone = try #require(ZoneDatabase.zone(named: name))
        let moment = try Self.seconds(time)
        #expect(zone.offset(at: moment - 1) == Int64(before * 60))
        #expect(zone.offset(at: moment) == Int64(after * 60))
    }

    /// Debian's files list the changes up to 2037, which their rules must reproduce 400 years on.
    @Test(arguments: ["Europe/Dublin", "America/Santiago", "Asia/Jerusalem", "Pacific/Chatham"])
    func rulesAgreeWithListedChanges(name: String) throws {
        let zone = try #require(ZoneDatabase.zone(named: name))
        let start = try Self.seconds("2030-01-01T00:00:00")
        let differing = stride(from: start, to: start + 2 * 366 * 86_400, by: 3_600).first {
            zone.offset(at: $0) != zone.offset(at: $0 + 146_097 * 86_400)
        }
        #expect(differing == nil)
    }

    @Test func offsetsAsNames() {
        let offsets = ["GMT+2": 120, "UTC-05:30": -330, "GMT+0545": 345, "GMT-18": -1_080]
        for (name, minutes) in offsets {
            #expect(ZoneRules(offsetName: name)?.offset(at: 0) == Int64(minutes * 60))
        }
        for name in ["GMT", "GMT+", "GMT2", "GMT+19", "GMT+1:60", "GMT+-1", "GMT+1:2:3", "CET+1"] {
            #expect(ZoneRules(offsetName: name) == nil, "\(name)")
        }
    }

    @Test func daysByNumber() throws {
        let zone = try #require(ZoneRules(tzif: Self.file(rule: "<+01>-1<+03>-3,J60/0,100/-1")))
        let (start, end) = try (
            Self.seconds("2028-02-29T23:00:00"), Self.seconds("2028-04-09T20:00:00")
        )
        let offsets = [start - 1, start, end - 1, end].map { zone.offset(at: $0) }
        #expect(offsets == [3_600, 10_800, 10_800, 3_600])
    }

    @Test(arguments: [
        "", "Europe", "Europe/", "/UTC", "Europe/../UTC", "Europe//Paris", "europe/paris",
        "localtime", "right/UTC", "zone.tab", "UTC\0x",
    ])
    func unknown(name: String) { #expect(ZoneDatabase.zone(named: name) == nil) }

    @Test func damagedFiles() throws {
        let whole = try Files.read("/usr/share/zoneinfo/Europe/Paris")
        for index in whole.indices {
            #expect(ZoneRules(tzif: Bytes(whole[..<index])) == nil)
            var damaged = whole
            damaged[index] ^= 0xff
            for time in [Int64.min, 0, .max] { _ = ZoneRules(tzif: damaged)?.offset(at: time) }
        }
        for rule in ["CET", "CET-1CEST", "CET-1CEST,M3.5,M10.5.0", "CET-1,,", "-1"] {
            #expect(ZoneRules(tzif: Self.file(rule: rule)) == nil, "\(rule)")
        }
    }
}
