import Basics
import Disks
import Testing

@Suite struct DiskBudgetTests {
    private let mebibyte: UInt64 = 1 << 20

    /// A server's only disk. Sizes in MiB.
    private func server(
        free: UInt64, of total: UInt64, _ thresholds: [Threshold] = [.diskBytes]
    ) -> DiskBudget {
        var budget = DiskBudget(DiskSpace(freeBytes: free << 20, totalBytes: total << 20))
        (budget.holdsReplica, budget.holdsTrash, budget.byteThresholds) = (true, true, thresholds)
        return budget
    }

    private func refusal(_ budget: DiskBudget, _ work: DiskWork, bytes: UInt64) -> String? {
        budget.refusal(
            of: .init(work, bytes: bytes, takenBytes: bytes, freeAtStart: budget.space.freeBytes))
    }

    private func allows(_ budget: DiskBudget, _ work: DiskWork, _ mebibytes: UInt64) -> Bool {
        refusal(budget, work, bytes: mebibytes << 20) == nil
    }

    private func randomBudget(_ random: inout SeededRandom) -> DiskBudget {
        let total = UInt64(1 + random.below(1_000)) << (20 + random.below(14))
        let free = UInt64(random.below(Int(total >> random.below(8))))
        var budget = DiskBudget(DiskSpace(freeBytes: free, totalBytes: total))
        budget.holdsReplica = random.chance(2, in: 3)
        budget.holdsTrash = random.chance(1, in: 2)
        budget.byteThresholds = [
            .diskBytes, Threshold(percent: Double(random.below(60))),
            Threshold(amount: Int64(random.below(Int(total / 4)))),
        ].filter { _ in random.chance(1, in: 2) }
        return budget
    }

    @Test func aBackupStopsAboveTheEvictionThreshold() {
        let budget = server(free: 1_124, of: 24_000)
        #expect(allows(budget, .backup, 1))
        #expect(
            refusal(budget, .backup, bytes: 150 << 20)
                == "1124 MiB are left on its file system, of which 1088 MiB are not for backups"
                + " (eviction threshold); 151 MiB are needed")
        #expect(allows(server(free: 1_040, of: 24_000), .backup, 1))
        #expect(!allows(server(free: 900, of: 24_000), .backup, 1))
    }

    @Test func theUsersThresholdsCount() {
        let soft = server(free: 6_000, of: 10_000, [.diskBytes, Threshold(percent: 50)])
        #expect(allows(soft, .backup, 900) && !allows(soft, .backup, 1_000))
        #expect(allows(server(free: 900, of: 24_000, []), .backup, 300))
        #expect(!allows(server(free: 900, of: 1_000, [Threshold(amount: .max)]), .backup, 1))
    }

    @Test func theDefaultThresholdsCostASmallDiskNothing() {
        for total: UInt64 in [16, 64, 400, 1_000, 2_048, 4_000, 8_192] {
            let kept = min(512, total / 4)
            #expect(allows(server(free: total, of: total), .backup, total - kept), "\(total)")
        }
        let own = DiskBudget(DiskSpace(freeBytes: 64 << 20, totalBytes: 64 << 20))
        #expect(allows(own, .backup, 63) && !allows(own, .backup, 64))
    }

    @Test func temporaryWorkMayRelieveADiskThatIsShortAlready() {
        let defragment = DiskWork.defragment(reusable: 0)
        for work in [defragment, .temporaryCopy] {
            #expect(!allows(server(free: 1_124, of: 24_000), work, 150))
            #expect(allows(server(free: 900, of: 24_000), work, 150))
        }
        #expect(!allows(server(free: 400, of: 24_000), defragment, 150))
        #expect(allows(server(free: 240, of: 24_000), defragment, 150))
    }

    @Test func aCopyLeavesInodes() {
        var budget = server(free: 9_000, of: 10_000)
        (budget.space.freeFiles, budget.space.totalFiles) = (20_000, 1_000_000)
        budget.fileThresholds = [.diskFiles]
        for (files, fits) in [(UInt64(5_000), true), (10_000, false), (.max, false)] {
            let request = DiskBudget.Request(
                .backup, bytes: 0, files: files, takenBytes: 0, freeAtStart: 0)
            #expect((budget.refusal(of: request) == nil) == fits)
        }
        #expect(!budget.isShort)
        budget.space.freeFiles = 9_999
        #expect(budget.isShort)
    }

    @Test func aFileSystemWithoutASizeHasNoBudget() {
        let budget = server(free: 0, of: 0, [Threshold(amount: 1 << 30)])
        #expect(allows(budget, .backup, 100) && !budget.isShort)
    }

    @Test func aPurgeIsAdvisedBeforeTheAlarmComes() {
        for total: UInt64 in [64, 1_000, 4_000, 100_000] {
            let reserve = SpaceLimits(totalBytes: total << 20).reserve >> 20
            #expect(server(free: reserve + 1, of: total, []).isShort)
        }
    }

    @Test func aNodeDisregardsUnfinishedFilesUntilTheDiskIsNearlyFull() {
        func free(_ mebibytes: UInt64) -> UInt64 {
            let space = DiskSpace(freeBytes: mebibytes << 20, totalBytes: 24 << 30)
            return DiskBudget.freeBytes(of: space, disregarding: 500 << 20) >> 20
        }
        #expect(free(900) == 1_400 && free(200) == 200 && free(24 << 10) == 24 << 10)
    }

    /// Each writer promises a step, and carries it out at some later time.
    @Test func optionalWritersTogetherCauseNoShortageOrAlarm() {
        var random = SeededRandom(seed: 54)
        var steps = 0
        for _ in 0..<2_000 {
            var budget = randomBudget(&random)
            let limits = SpaceLimits(totalBytes: budget.space.totalBytes)
            guard !budget.isShort, !limits.isShort(budget.space, reusable: 0) else { continue }
            let kinds: [DiskWork] = [
                .backup, .archive, .download, .temporaryCopy, .defragment(reusable: 0),
            ]
            let start = budget.space.freeBytes
            var writers = (0..<4).map { _ in
                (work: kinds[random.below(kinds.count)], promised: UInt64(0), taken: UInt64(0))
            }
            for _ in 0..<40 {
                let index = random.below(writers.count)
                budget.space.freeBytes -= writers[index].promised
                writers[index].promised = 0
                #expect(!budget.isShort)
                #expect(!budget.holdsReplica || !limits.isShort(budget.space, reusable: 0))
                budget.promisedBytes = writers.reduce(0) { $0 + $1.promised }
                let bytes = UInt64(random.below(Int(start >> random.below(6)) + 1))
                let request = DiskBudget.Request(
                    writers[index].work, bytes: bytes, takenBytes: writers[index].taken + bytes,
                    freeAtStart: start)
                guard budget.refusal(of: request) == nil else { continue }
                writers[index].promised = bytes
                writers[index].taken += bytes
                steps += 1
            }
        }
        #expect(steps > 1_000)
    }

    @Test func workGivesWayInOrder() {
        var random = SeededRandom(seed: 7)
        for _ in 0..<2_000 {
            let budget = randomBudget(&random)
            let taken = UInt64(random.below(200)) * mebibyte
            func floor(_ work: DiskWork) -> UInt64 {
                let free = budget.space.freeBytes
                return budget.floor(
                    for: .init(work, bytes: 0, takenBytes: taken, freeAtStart: free)
                ).bytes
            }
            #expect(floor(.backup) >= floor(.archive) && floor(.archive) >= floor(.logSnapshot))
            #expect(!budget.holdsReplica || floor(.archive) > floor(.catchingUp))
        }
    }

    @Test func requiredWorkDoesNotWaitForOptionalWork() {
        var budget = server(free: 900, of: 24_000)
        budget.promisedBytes = .max
        #expect(allows(budget, .catchingUp, 800) && allows(budget, .logSnapshot, 800))
        #expect(!allows(budget, .catchingUp, 890) && !allows(budget, .logSnapshot, 890))
    }
}
