import Basics
import Disks
import Housekeeping
import Store
import TestSupport
import Testing

/// Sizes are in MiB. A disk of 100 GiB is tight below 768, and raises the alarm below 256.
@Suite struct EarlyCompactionTests {
    private static let mebibyte = KeyValue(
        key: [], value: Bytes(repeating: 0, count: (1 << 20) - 100), createRevision: 1,
        modRevision: 1, version: 1)

    /// Each revision from 1 to `past` has replaced one MiB.
    private func cost(live: Int, past: Int) -> HistoryCost {
        var cost = HistoryCost()
        for _ in 0..<live { cost.add(live: Self.mebibyte) }
        for index in 0..<past { cost.add(past: Self.mebibyte, until: Int64(index + 1)) }
        return cost
    }

    /// That of member 1.
    private func room(free: UInt64, used: Int, voters: UInt64 = 1, alarms: [UInt64] = [])
        -> StoreRoom
    {
        var status = StoreStatus()
        status.memberID = 1
        (status.fileBytes, status.fileBytesInUse) = (Int64(used) << 20, Int64(used) << 20)
        status.members = (1...voters).map {
            Member(id: $0, name: "", peerURLs: [], clientURLs: [], isLearner: false)
        }
        status.raised = alarms.map { AlarmChange(isRaised: true, memberID: $0, kind: .noSpace) }
        return StoreRoom(status, disk: DiskSpace(freeBytes: free << 20, totalBytes: 100 << 30))
    }

    private func time(_ seconds: UInt64) -> MonotonicTime {
        MonotonicTime(nanoseconds: seconds * 1_000_000_000)
    }

    /// The decision after the room has stayed the same for some seconds.
    private func target(_ room: StoreRoom, _ cost: HistoryCost, after seconds: UInt64 = 1) -> Int64?
    {
        var early = EarlyCompaction()
        _ = early.observe(room, now: time(0))
        guard early.observe(room, now: time(seconds)) else { return nil }
        return early.target(room, cost, start: time(seconds), now: time(seconds))
    }

    @Test(arguments: [767, 590, 90, 0] as [UInt64])
    func aSmallHistoryStaysHoweverLargeTheStoreIs(free: UInt64) {
        for live in [1, 2_000] {
            let full = room(free: free, used: live + 20, alarms: free < 256 ? [1] : [])
            #expect(target(full, cost(live: live, past: 20)) == nil)
        }
    }

    @Test func onlyAsMuchGoesAsIsMissing() throws {
        let large = cost(live: 100, past: 900)
        #expect(target(room(free: 768, used: 1_000), large) == nil)
        let revision = try #require(target(room(free: 568, used: 1_000), large))
        #expect((200...204).contains(revision))
    }

    @Test func theAlarmLowersWhatCountsAsARealShare() {
        let history = cost(live: 10, past: 100)
        #expect(target(room(free: 257, used: 110), history) == nil)
        #expect(target(room(free: 250, used: 110, alarms: [1]), history) != nil)
    }

    @Test func compressedHistoryCountsWithWhatItTakesOnTheDisk() {
        var small = room(free: 500, used: 30)
        #expect(target(small, cost(live: 10, past: 900)) == nil)
        small.snapshotBytes = 900 << 20
        #expect(target(small, cost(live: 10, past: 900)) != nil)
        // The snapshot is from before a compaction, and the next one will be small.
        #expect(target(small, cost(live: 10, past: 20)) == nil)
    }

    @Test func noHistoryGoesWhileAQuorumHasRoom() {
        let large = cost(live: 100, past: 900)
        let cases: [(voters: UInt64, alarms: [UInt64], cuts: Bool)] = [
            (3, [], false), (3, [1], false), (3, [2], true), (3, [1, 9], false), (2, [], true),
            (5, [1, 2], false), (5, [1, 2, 3], true),
        ]
        for (voters, alarms, cuts) in cases {
            let full = room(free: 200, used: 1_000, voters: voters, alarms: alarms)
            #expect((target(full, large) != nil) == cuts, "\(voters) \(alarms)")
        }
        var learner = room(free: 200, used: 1_000, voters: 2, alarms: [1])
        learner.status.members[0].isLearner = true
        #expect(target(learner, large) == nil)
    }

    @Test func aNodeOnTheDiskEvictsFirst() {
        let large = cost(live: 100, past: 900)
        var shared = room(free: 500, used: 1_000)
        shared.evictionBytes = 1 << 30
        #expect(target(shared, large, after: 89) == nil && target(shared, large, after: 90) != nil)
        shared.evictionBytes = 100 << 20
        #expect(target(shared, large, after: 9_000) == nil)
        shared = room(free: 200, used: 1_000, alarms: [1])
        shared.evictionBytes = 100 << 20
        #expect(target(shared, large, after: 89) == nil && target(shared, large, after: 90) != nil)
    }

    @Test func aQuotaWaitsForNoEviction() {
        var limited = room(free: 50_000, used: 80)
        limited.evictionBytes = 1 << 30
        #expect(target(limited, cost(live: 10, past: 70)) == nil)
        limited.status.quotaBytes = 100 << 20
        #expect(target(limited, cost(live: 10, past: 70)) == 13)
        #expect(target(limited, cost(live: 79, past: 1)) == nil)
        (limited.status.quotaBytes, limited.fileBytesMax) = (0, 100 << 20)
        #expect(target(limited, cost(live: 10, past: 70)) != nil)
    }

    @Test func aCompactionTakesEffectBeforeTheNext() {
        var early = EarlyCompaction()
        var full = room(free: 500, used: 1_000)
        var answers = [early.observe(full, now: time(0)), early.observe(full, now: time(1))]
        full.status.compactRevision = 300
        answers.append(early.observe(full, now: time(2)))
        full.status.fileBytesInUse -= 1 << 20
        answers += [early.observe(full, now: time(3)), early.observe(full, now: time(4))]
        #expect(answers == [false, true, false, false, true])
    }

    @Test func everyCutFreesARealShareAndSparesASmallRecentChange() {
        var random = SeededRandom(seed: 122)
        var cuts = 0
        for _ in 0..<300 {
            let (live, past, free) = (random.below(500), random.below(900), random.below(900))
            var history = cost(live: live, past: past)
            var small = Self.mebibyte
            small.value = [1]
            history.add(past: small, until: 5_000)
            guard let freed = target(room(free: UInt64(free), used: live + past), history) else {
                #expect(free >= 768 || past <= max(768 - free, 128) / 2 + 1)
                continue
            }
            let missing = Int64(max(768 - free, 128))
            #expect(free < 768 && freed >= missing * 2 / 5 && freed <= missing + missing / 32 + 1)
            cuts += 1
        }
        #expect(cuts > 100)
    }

    @Test func theCostIsReadFromTheStore() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        #expect(try await HistoryCost(of: store, store.status()).totalBytes == 0)
        for key: UInt8 in [1, 1, 1, 1, 2] {
            let put = CommitRequest.Mutation.put(
                key: [key], value: Bytes(repeating: 7, count: 899), lease: 0)
            _ = try await store.commit(CommitRequest(mutations: [put]))
        }
        _ = try await store.commit(CommitRequest(mutations: [.delete(key: [2])]))
        #expect(try await HistoryCost(of: store, store.status()).totalBytes == 5_000)
        _ = try await store.compact(to: 4)
        #expect(try await HistoryCost(of: store, store.status()).totalBytes == 3_000)
    }
}
