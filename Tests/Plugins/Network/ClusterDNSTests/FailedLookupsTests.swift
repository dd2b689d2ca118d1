import Basics
import ClusterDNS
import NetworkFaults
import Testing

struct FailedLookupsTests {
    /// A client tries `db` with its search list at these seconds. The result is from the last one.
    private func reported(_ tries: [UInt64], until end: UInt64, status: UInt8 = 3, type: UInt8 = 1)
        throws -> [String]
    {
        var lookups = FailedLookups()
        var faults: [NetworkFault] = []
        for second in 0...end {
            let now = MonotonicTime(nanoseconds: second * 1_000_000_000)
            for name in ["db.shop.svc.cluster.local", "db"] where tries.contains(second) {
                var reply = Bytes(repeating: 0, count: 12)
                reply[3] = name == "db" ? status : 3
                reply += try #require(DNSName(name)).wire
                lookups.note(reply + [0, type, 0, 1], to: IPAddress(v4: 1), now: now)
            }
            faults = lookups.faults(now: now)
        }
        return faults.map { $0.subjects[0].description }
    }

    @Test func onlyAFailureThatLastsIsReported() throws {
        #expect(try reported([0, 20, 40], until: 41) == ["Name/0.0.0.1/db"])
        #expect(try reported([0, 20, 40], until: 90) == [])
        #expect(try reported([0, 10, 20], until: 41) == [])
        #expect(try reported([0, 60, 120], until: 120) == [])
    }

    @Test func neitherASearchListNorAProbeIsAFailure() throws {
        #expect(try reported([0, 20, 40], until: 41, status: 0) == [])
        #expect(try reported([0, 20, 40], until: 41, type: 33) == [])
    }

    @Test(arguments: UInt64(0)..<5) func aSuccessEndsOnlyItsClientsStreakOfItsLabel(seed: UInt64)
        throws
    {
        var random = SeededRandom(seed: seed)
        var lookups = FailedLookups()
        // The seconds and names of the failures since the last success, by client and label.
        var plain: [String: [(second: UInt64, name: String)]] = [:]
        var reports: Int = 0
        for second in stride(from: UInt64(0), to: 600, by: 2) {
            let now = MonotonicTime(nanoseconds: second * 1_000_000_000)
            let client = IPAddress(v4: UInt32(1 + random.below(2)))
            let label: String = ["a", "b", "ab", "ac"][random.below(4)]
            let name: String = label + ["", ".x", ".x.y"][random.below(3)]
            let isSuccess: Bool = random.chance(1, in: 6)
            var reply = Bytes(repeating: 0, count: 12)
            reply[3] = isSuccess ? 0 : 3
            reply += try #require(DNSName(name)).wire
            lookups.note(reply + [0, 1, 0, 1], to: client, now: now)
            let key: String = "\(client)/\(label)"
            plain[key] = isSuccess ? nil : plain[key, default: []] + [(second, name)]
            plain = plain.filter { second - $0.value[$0.value.count - 1].second < 45 }
            let expected: [String] = plain.compactMap { key, tries in
                guard tries.count >= 3, tries[tries.count - 1].second - tries[0].second >= 40,
                    let shortest = tries.map(\.name).min()
                else { return nil }
                return "Name/\(key.prefix { $0 != "/" })/\(shortest)"
            }
            let found: [String] = lookups.faults(now: now).map { $0.subjects[0].description }
            #expect(found.sorted() == expected.sorted())
            reports += found.count
        }
        #expect(reports > 0)
    }

    @Test(arguments: UInt64(0)..<5) func oneClientsNamesAreBounded(seed: UInt64) {
        var lookups = FailedLookups()
        var now = MonotonicTime(nanoseconds: 0)
        for _ in 0..<3 {
            var random = SeededRandom(seed: seed)
            now = now.advanced(milliseconds: 20_000)
            for _ in 0..<200 {
                let reply: Bytes = (0..<random.below(40)).map { _ in UInt8(random.below(256)) }
                lookups.note(reply + [0, 0, 1], to: IPAddress(v4: 1), now: now)
            }
        }
        let faults = lookups.faults(now: now)
        #expect(faults.count == 16)
    }
}
