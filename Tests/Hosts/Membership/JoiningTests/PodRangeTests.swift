import Basics
import Joining
import Testing

struct PodRangeTests {
    private struct Records: PodRangeRecords {
        var claims: [IPNetwork: String] = [:]
        var nodes: [String: IPNetwork] = [:]
        let scans = Locked(0)

        func claim(on range: IPNetwork) -> PodRangeClaim? {
            claims[range].map { PodRangeClaim(host: $0, revision: 1) }
        }

        func allClaims() -> [IPNetwork: PodRangeClaim] {
            scans.withLock { $0 += 1 }
            return claims.mapValues { PodRangeClaim(host: $0, revision: 1) }
        }

        func isUsed(_ range: IPNetwork) -> Bool { nodes.values.contains(where: range.overlaps) }
    }

    @Test func `Hosts get the ranges in order, and each server reads all claims once`() async throws
    {
        let cluster = try #require(IPNetwork("10.0.0.0/16"))
        let servers = (0..<3).map { _ in PodRangeFinder(clusterRange: cluster) }
        var records = Records()
        for number in 1...255 {
            let name = "h\(number)"
            let chosen = try await servers[number % 3].choose(
                for: name, having: nil, isKnown: false, in: records)
            let range = try #require(chosen?.range)
            #expect(range.description == "10.0.\(number).0/24")
            (records.claims[range], records.nodes[name]) = (name, range)
        }
        #expect(records.scans.withLock { $0 } == 3)
    }

    @Test(arguments: 0..<20)
    func `A choice is as good as that of a full scan`(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        let cluster = try #require(IPNetwork("10.0.0.0/20"))
        let all: [IPNetwork] = (0...16).compactMap { IPNetwork("10.0.\($0).0/24") }
        let servers = (0..<2).map { _ in PodRangeFinder(clusterRange: cluster) }
        var records = Records()
        records.nodes["foreign"] = IPNetwork("10.0.\(2 * random.below(8)).0/23")
        for _ in 0..<200 {
            let (name, server) = ("h\(random.below(30))", servers[random.below(2)])
            if records.nodes.removeValue(forKey: name) != nil {
                if random.below(2) == 0 { continue }
                records.claims = records.claims.filter { $0.value != name }
                server.rewind()
                continue
            }
            let own: IPNetwork? = random.below(3) == 0 ? all[random.below(17)] : nil
            let isKnown: Bool = records.claims.values.contains(name)
            let free: [IPNetwork] = all[1..<16].filter { !records.isUsed($0) }
            let unclaimed: [IPNetwork] = free.filter { records.claims[$0] ?? name == name }
            let chosen = try await server.choose(
                for: name, having: own, isKnown: isKnown, in: records)
            #expect((chosen == nil) == free.isEmpty)
            guard let (range, revision) = chosen else { continue }
            #expect(revision == (records.claims[range] == nil ? 0 : 1))
            if let own, unclaimed.contains(own) {
                #expect(range == own)
            } else if isKnown || unclaimed.isEmpty {
                #expect(range == unclaimed.first ?? free.first)
            } else {
                #expect(unclaimed.contains(range))
            }
            (records.claims[range], records.nodes[name]) = (name, range)
        }
    }
}
