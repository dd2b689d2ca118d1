import Basics
import Disks
import Testing

/// What a replica dares on a disk that is nearly full.
@Suite struct SpaceLimitsTests {
    @Test func aSnapshotIsTakenOnlyWhereItFits() {
        let total: UInt64 = 64 << 20
        let limits = SpaceLimits(totalBytes: total)
        #expect(limits.bareMin == 4 << 20)
        func fits(_ free: UInt64, _ used: UInt64) -> Bool {
            limits.fitsSnapshot(DiskSpace(freeBytes: free, totalBytes: total), of: used)
        }
        #expect(!fits(3 << 20, 10 << 20))
        #expect(fits(6 << 20, 10 << 20))
        // With the data gone, what makes room for the log can be taken.
        #expect(fits(3 << 20, 2 << 20))
        #expect(!fits(0, 0))
        // Even where the last bytes are gone, of which it may take half.
        #expect(fits(40 << 10, 100 << 10))
        func left(_ free: UInt64) -> UInt64 {
            let request = DiskBudget.Request(
                .logSnapshot, bytes: 0, takenBytes: 0, freeAtStart: free)
            let budget = DiskBudget(DiskSpace(freeBytes: free, totalBytes: total))
            return budget.floor(for: request).bytes
        }
        #expect(left(30 << 20) == 1 << 20)
        #expect(left(40 << 10) == 20 << 10)
    }

    @Test func theAlarmLeavesEachMemberTheRoomToDelete() {
        var random = SeededRandom(seed: 1)
        for _ in 0..<300 {
            let (total, members) = (UInt64(64 + random.below(40_000)) << 20, 1 + random.below(5))
            let cost = UInt64(random.below(Int(total / 8))) >> UInt64(random.below(8))
            let limits = SpaceLimits(
                totalBytes: total, quota: 0, fileBytesMax: .max, deletionBytes: cost,
                members: members)
            let all = cost * UInt64(members)
            #expect(limits.reserve >= all + limits.bareMin)
            #expect((limits == SpaceLimits(totalBytes: total)) == (all <= limits.bareMin))
            let alarm = DiskSpace(freeBytes: limits.reserve - 1, totalBytes: total)
            #expect(limits.isShort(alarm, reusable: 0) && limits.isTight(alarm, reusable: 0))
            #expect(!limits.isEnough(alarm, reusable: 0) && !limits.isCritical(alarm, reusable: 0))
            let lacking = DiskSpace(freeBytes: all / 10 * 9, totalBytes: total)
            #expect(limits.isCritical(lacking, reusable: 0))
        }
    }

    @Test func aBacklogNeverFillsTheDisk() {
        var random = SeededRandom(seed: 1)
        for _ in 0..<300 {
            let total = UInt64(64 + random.below(4_000)) << 20
            let limits = SpaceLimits(totalBytes: total)
            var free = UInt64(random.below(Int(total / 8)))
            let least = min(free, limits.bareMin)
            var unwritten: [UInt64] = []
            while true {
                let bytes = UInt64(1 + random.below(4 << 20))
                let verdict = limits.verdict(
                    onBacklog: bytes, unwritten: unwritten.reduce(0, +),
                    DiskSpace(freeBytes: free, totalBytes: total), used: total / 16)
                if case .short(let fits) = verdict {
                    #expect(unwritten.isEmpty && free < limits.bareMin + 2 * bytes)
                    #expect(!fits || free > 2 * bytes)
                    break
                }
                if verdict == .take { unwritten.append(bytes) }
                if verdict == .wait || random.chance(1, in: 3) {
                    free -= 2 * unwritten.removeFirst()
                }
                #expect(free >= least)
            }
        }
    }
}
