import Basics
import ReplicaCore
import TestSupport
import Testing

@Suite struct RestoreAgreementTests {
    private static let restoreID: UInt64 = 0x1234_5678_0000_0001

    private struct Members {
        var all: [UInt64: RestoreAgreement] = [:]
        /// They have left the meeting, and answer as replicas.
        var running: Set<UInt64> = []
        let count: UInt64

        init(_ count: UInt64) {
            self.count = count
            for id in 1...count { start(id, with: RestoreAgreement.Record()) }
        }

        mutating func start(_ id: UInt64, with record: RestoreAgreement.Record) {
            all[id] = RestoreAgreement(
                restoreID: restoreID, own: id, members: Array(1...count), record: record)
        }

        func standing(of id: UInt64) -> PeerStanding {
            let record = all[id]?.record ?? RestoreAgreement.Record()
            if running.contains(id), let agreed = record.agreedID {
                return PeerStanding(clusterID: agreed, memberID: id, phase: .member)
            }
            var standing = PeerStanding(clusterID: restoreID, memberID: id, phase: .new)
            standing.offer = record.encoded()
            return standing
        }

        mutating func settle(_ ids: [UInt64], random: UInt32, with others: [PeerStanding] = []) {
            for _ in 0..<10 {
                for id in ids {
                    let answers = (ids.map(standing) + others).map { ($0.memberID, $0) }
                    all[id]?.step(Dictionary(uniqueKeysWithValues: answers), random: random)
                }
            }
        }

        var agreed: [UInt64] { all.values.compactMap(\.record.agreedID) }
    }

    @Test(arguments: [2, 3, 4, 5] as [UInt64])
    func allAgreeDespiteRestartsAndLostOrLateAnswers(count: UInt64) throws {
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededRandom(seed: seed)
            var members = Members(count)
            var pending: [UInt64: [UInt64: PeerStanding]] = [:]
            for step in 1...150 as ClosedRange<UInt32> {
                let id = UInt64.random(in: 1...count, using: &random)
                let other = UInt64.random(in: 1...count, using: &random)
                switch random.below(10) {
                case 0:
                    let saved = members.all[id]!.record.encoded()
                    members.start(id, with: try RestoreAgreement.Record(decoding: saved))
                    members.running.insert(other)
                case 1...3:
                    members.all[id]?.step(pending.removeValue(forKey: id) ?? [:], random: step)
                default: pending[id, default: [:]][other] = members.standing(of: other)
                }
            }
            members.settle(Array(1...count), random: 999)
            #expect(members.agreed.count == count && Set(members.agreed).count == 1, "seed \(seed)")
        }
    }

    @Test func aMemberOfAnEarlierRestoreIsNotFollowed() {
        var first = Members(3)
        first.settle([1, 2, 3], random: 1)
        first.running = [1, 2, 3]
        var second = Members(3)
        second.settle([1], random: 2, with: [first.standing(of: 3)])
        #expect(second.agreed.isEmpty)
        second.settle([1, 2], random: 2, with: [first.standing(of: 3)])
        #expect(second.agreed.count == 2 && Set(second.agreed).isDisjoint(with: first.agreed))
        second.running = [1, 2]
        second.settle([3], random: 3, with: [1, 2].map(second.standing))
        #expect(second.agreed.count == 3 && Set(second.agreed).count == 1)
    }

    @Test func theMembersOfAnotherStoreOutnumberARestoredOne() {
        var members = Members(3)
        let old = [2, 3].map { PeerStanding(clusterID: 7, memberID: $0, phase: .member) }
        members.settle([1], random: 1, with: [old[0]])
        #expect(members.all[1]?.isOutnumbered == false)
        members.settle([1], random: 1, with: old)
        #expect(members.all[1]?.isOutnumbered == true && members.agreed.isEmpty)
    }
}
