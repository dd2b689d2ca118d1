import Basics
import CLI
import Documents
import Host
import Housekeeping
import PlainKeys
import Store
import TestSupport
import Testing

struct RevisionTimesTests {
    /// The time of a look, of which there are two a second.
    private func time(_ look: Double) -> WallTime {
        WallTime(microseconds: 1_800_000_000_000_000 + Int64(look * 500_000))
    }

    private func record(_ revisions: [Int64]) -> RevisionTimes {
        var times = RevisionTimes()
        for (look, revision) in revisions.enumerated() {
            times.observe(revision, at: time(Double(look)))
        }
        return times
    }

    private func answer(_ times: RevisionTimes, _ look: Double) -> [Int64?]? {
        times.bounds(at: time(look)).map { [$0.before.revision, $0.after?.revision] }
    }

    @Test func aTimeIsExactOnlyBetweenTwoLooksAtTheSameRevision() {
        let times: RevisionTimes = RevisionTimes(saved: record([3, 3, 3, 9, 9]).saved)
        #expect(answer(times, -0.1) == nil)
        #expect(answer(times, 1.5) == [3, 3])
        #expect(answer(times, 2.5) == [3, 9])
        #expect(times.bounds(at: time(2.5))?.before.time == time(2))
        #expect(answer(times, 4.5) == [9, nil])
    }

    @Test func theFirstLookAfterAPauseIsNotTrusted() {
        var times: RevisionTimes = record([3, 3])
        times.observe(3, at: time(100))
        times.observe(50, at: time(101))
        #expect(answer(times, 50) == [3, 50])
    }

    @Test func whatAClockOrAStoreThatWentBackWillRepeatIsForgotten() {
        var times: RevisionTimes = record([3, 4, 5, 6])
        times.observe(7, at: time(1.5))
        #expect(answer(times, 3) == [7, nil])
        times.observe(3, at: time(2))
        #expect(answer(times, 2) == [3, 3])
        #expect(RevisionTimes(saved: times.saved).saved == times.saved)
    }

    @Test func aBusyStoresRecordStaysSmallAndWithinAHundredthOfTheAge() throws {
        let times: RevisionTimes = record(Array(1...50_000))
        #expect(times.saved["spans"]?.elements.count ?? .max <= RevisionTimes.spansMax)
        for look in stride(from: 0.5, to: 49_900, by: 997) {
            let bounds: RevisionTimes.Bounds = try #require(times.bounds(at: time(look)))
            let after: RevisionTimes.Sighting = try #require(bounds.after)
            #expect(bounds.before.time <= time(look) && time(look) <= after.time)
            let width = Double(after.revision - bounds.before.revision)
            #expect(width <= max(1, (50_000 - look) / 100))
        }
    }

    @Test(arguments: [#""x""#, #"{"format":2}"#, #"{"format":1,"spans":[[5,1,2],[4,3,4]]}"#])
    func aDamagedRecordStartsEmpty(text: String) throws {
        #expect(RevisionTimes(saved: try JSON.parse(Bytes(text.utf8))).start == nil)
    }
}

struct UndoTextTests {
    @Test func theLargestPreviewFitsAScreenAndCannotControlIt() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        func write(_ names: String, _ value: Bytes?, lease: Int64 = 0) async throws {
            let long: Bytes = Bytes(repeating: 0x6b, count: 200) + [0x1b, 0xff, 0x0a]
            let keys: [Bytes] = names.utf8.flatMap { name in (0..<9).map { long + [name, $0] } }
            let mutations: [CommitRequest.Mutation] = keys.map { key in
                value.map { .put(key: key, value: $0, lease: lease) } ?? .delete(key: key)
            }
            _ = try await store.commit(CommitRequest(mutations: mutations))
        }
        let start = Bytes(String(repeating: "é\u{1b}\t", count: 300).utf8)
        _ = try await store.leaseGrant(id: 7, ttlSeconds: 600)
        try await write("ab", start + Bytes("old".utf8))
        try await write("s", [], lease: 7)
        let past = StorePages(store, .all, at: store.revision)
        try await write("a", nil)
        try await write("bd", start + Bytes("new".utf8) + start)
        _ = try await store.leaseRevoke(id: 7)
        let undo = PrefixUndo(
            prefix: [], to: past, from: store.revision, writer: try await BatchWriter(asking: store)
        )
        let now: WallTime = .now()
        let lines: [String] =
            try UndoText.exactness(
                of: now, .init(revision: 1_000_000_000, time: now),
                .init(revision: 1_000_100_000, time: now))
            + UndoText.lines(of: try await undo.preview())
        #expect(lines.count <= 23 && lines.allSatisfy { $0.count <= 80 }, "\(lines)")
        #expect(lines.allSatisfy { $0.utf8.allSatisfy { $0 >= 0x20 } })
        #expect(lines.contains { $0.contains("new") && $0.contains("old") })
        #expect(lines.count { $0.hasSuffix("and 6 more") } == 4)
        #expect(lines.last == "9 to create, 9 to change, 9 to delete, in one commit")
    }

    @Test func aTimeInAGapOfTheRecordIsRefused() throws {
        let times = [0, 60, 61].map { WallTime(microseconds: 1_000_000 * (1_800_000_000 + $0)) }
        let before = RevisionTimes.Sighting(revision: 4, time: times[0])
        let error = #expect(throws: HostError.self) {
            try UndoText.exactness(of: times[1], before, .init(revision: 9, time: times[2]))
        }
        #expect(error?.message.contains("it was 4 at") == true)
        let quiet = try UndoText.exactness(of: times[1], before, .init(revision: 4, time: times[2]))
        #expect(quiet.count == 1)
    }

    @Test func partialWorkHasItsOwnExitCode() {
        #expect(UndoText.failure("x", written: 0, uncertain: 0, of: 9).exitCode == 1)
        let open: HostError = UndoText.failure("x", written: 0, uncertain: 4, of: 9)
        #expect(open.exitCode == 3 && open.message.contains("perhaps 4 more"))
    }
}
