import Basics
import EtcdAPI
import EtcdMember
import ReplicaCore
import Testing

@Suite struct SwapRoundTests {
    private func members(_ ids: some Sequence<UInt64>) -> [ReplicaMember] {
        ids.map { ReplicaMember(id: $0, name: "m\($0)", peerHost: "h", peerPort: Int($0)) }
    }

    private func report(_ term: Int, _ index: Int, revision: UInt64 = 1) -> SwapReport {
        SwapReport(
            stamp: "\(term) \(index)", end: .init(term: UInt64(term), index: UInt64(index)),
            revision: revision)
    }

    private func plan(of source: UInt64, _ round: SwapRound) -> SwapPlan {
        SwapPlan(
            source: source, cluster: ClusterMembers(initial: members(round.reports.keys)),
            stamps: round.reports.mapValues(\.stamp))
    }

    @Test func `A later term beats a longer log, and usable data wins a tie`() {
        var round = SwapRound()
        round.reports = [1: report(3, 8), 2: report(2, 90), 3: report(3, 8, revision: 0)]
        #expect(round.step(of: 1, members: members(1...3)) == .propose)
        #expect(round.step(of: 3, members: members(1...3)) == .wait(members([1])))
        #expect(round.step(of: 1, members: members(1...4)) == .wait(members([4])))
    }

    @Test func `A plan reaches members that are behind, and ends when etcd has run`() throws {
        var round = SwapRound()
        round.reports = [1: report(2, 1), 2: report(2, 5), 3: report(2, 9)]
        let plan = plan(of: 3, round)
        round.reports[3]?.plan = plan
        let said = try #require(round.reports[3])
        #expect(try SwapReport(decoding: said.encoded()) == said)
        #expect(round.step(of: 1, members: members([1, 2, 4])) == .adopt(plan))
        round.reports[4] = report(2, 1)
        #expect(round.step(of: 4, members: members([1, 2, 4])) == .leave)
        round.reports[2] = nil
        #expect(round.step(of: 1, members: members(1...3)) == .wait(members([2])))
        round.reports[2] = report(3, 10)
        #expect(round.step(of: 3, members: members(1...3)) == .discard)
        round.hasBegun = true
        #expect(round.step(of: 1, members: members(1...3)) == .awaitReplacement)
    }

    /// Answers get lost, and until the first member begins, etcd may run again on any.
    @Test func `All members begin with one plan, from the newest log`() {
        for seed in 1...100 as ClosedRange<UInt64> {
            var random = SeededRandom(seed: seed)
            let all = members(1...UInt64(1 + random.below(5)))
            var reports: [UInt64: SwapReport] = [:]
            for member in all { reports[member.id] = report(random.below(2), random.below(3)) }
            var begun: [UInt64: SwapPlan] = [:]
            for turn in 0..<1_000 where begun.count < all.count {
                let id = all[random.below(all.count)].id
                guard begun[id] == nil else { continue }
                if begun.isEmpty, turn < 60, random.chance(1, in: 10) {
                    reports[id] = report(2, turn)
                }
                var round = SwapRound()
                for other in all.map(\.id) where other == id || random.chance(9, in: 10) {
                    round.hasBegun = round.hasBegun || begun[other] != nil
                    if begun[other] == nil { round.reports[other] = reports[other] }
                }
                switch round.step(of: id, members: all) {
                case .wait: break
                case .propose: reports[id]?.plan = plan(of: id, round)
                case .adopt(let plan): reports[id]?.plan = plan
                case .discard: reports[id]?.plan = nil
                case .begin(let plan): begun[id] = plan
                case .awaitReplacement, .leave: Issue.record("seed \(seed) leaves \(id) out")
                }
            }
            #expect(begun.count == all.count && Set(begun.values).count == 1, "seed \(seed)")
            let source = reports[begun[1]?.source ?? 0]
            #expect(source?.end == reports.values.map(\.end).max(), "seed \(seed)")
        }
    }
}
