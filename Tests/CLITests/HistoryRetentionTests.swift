import Disks
import Documents
import Housekeeping
import ReplicaCore
import Server
import Store
import Testing

@Suite struct HistoryRetentionTests {
    /// One revision a minute on top of an existing history, with a restart every five hours.
    @Test func keepsThePeriodFromItsFirstStartAcrossRestarts() {
        var retention = HistoryRetention(seconds: 86_400)
        var status = StoreStatus()
        for minute: Int64 in 0..<2000 {
            if minute % 300 == 0 {
                retention = HistoryRetention(
                    seconds: 86_400, saved: retention.saved)
            }
            status.revision = 5000 + minute
            let target = retention.advance(byMilliseconds: 60_000, status, isUnderPressure: false)
            status.compactRevision = target ?? status.compactRevision
            let kept = status.revision - status.compactRevision
            #expect(minute < 1440 ? status.compactRevision == 0 : (1440...1445).contains(kept))
        }
        #expect(retention.saved["checkpoints"]?.elements.count == 289)
    }

    @Test func pressureHalvesTheHistoryButKeepsTheLatestWrites() {
        var retention = HistoryRetention(seconds: 86_400, saved: "damaged")
        var status = StoreStatus()
        let steps: [(Int64, Int64?)] = [(800, nil), (800, 400), (800, 600), (9000, 800)]
        for (revision, expected) in steps {
            status.revision = revision
            #expect(retention.advance(byMilliseconds: 1, status, isUnderPressure: true) == expected)
            status.compactRevision = expected ?? 0
        }
    }

    @Test func pressureComesFromTheQuotaOrTheDisk() {
        var status = StoreStatus()
        let disk = DiskSpace(freeBytes: 700 << 20, totalBytes: 100 << 30)
        #expect(HistoryRetention.isUnderPressure(status, disk: disk))
        (status.fileBytes, status.fileBytesInUse) = (200 << 20, 80 << 20)
        #expect(!HistoryRetention.isUnderPressure(status, disk: disk))
        status.quotaBytes = 100 << 20
        #expect(HistoryRetention.isUnderPressure(status, disk: disk))
    }

    @Test(arguments: [200, 300] as [UInt64])
    func aSnapshotThatOutgrowsTheKeyspaceNeedsRoom(size: UInt64) {
        var status = StoreStatus()
        (status.fileBytes, status.fileBytesInUse) = (250 << 20, 250 << 20)
        let disk = DiskSpace(freeBytes: 900 << 20, totalBytes: 100 << 30)
        #expect(
            HistoryRetention.isUnderPressure(status, disk: disk, snapshotBytes: size << 20)
                == (size == 300))
    }

    @Test func theSpaceAlarmIsPressureOnAnEmptyDisk() {
        var status = StoreStatus()
        let disk = DiskSpace(freeBytes: 90 << 30, totalBytes: 100 << 30)
        #expect(!HistoryRetention.isUnderPressure(status, disk: disk))
        status.alarms = [StoreError.noSpace.message]
        #expect(HistoryRetention.isUnderPressure(status, disk: disk))
        #expect(HistoryRetention(seconds: 86_400).tickMilliseconds == 10_000)
    }

    /// The servers share one compaction revision.
    @Test(arguments: [[600, 3600, 7200], [7200, 3600, 600]] as [[UInt64]])
    func theShortestPeriodAmongServersApplies(periods: [UInt64]) {
        var servers = periods.map { HistoryRetention(seconds: $0) }
        var status = StoreStatus()
        for minute: Int64 in 0..<200 {
            status.revision = 1000 + minute
            for index in servers.indices {
                let target = servers[index].advance(
                    byMilliseconds: 60_000, status, isUnderPressure: false)
                status.compactRevision = target ?? status.compactRevision
            }
            #expect(status.compactRevision == (minute < 10 ? 0 : status.revision - 10))
        }
    }

    @Test(arguments: [383, 385] as [UInt64])
    func aSmallFileSystemIsTightAtThreeEighths(free: UInt64) {
        let disk = DiskSpace(freeBytes: free << 20, totalBytes: 1 << 30)
        #expect(HistoryRetention.isUnderPressure(StoreStatus(), disk: disk) == (free < 384))
    }

    @Test func thePeriodStartsAnewAfterARestore() {
        let saved: JSON = ["format": 1, "checkpoints": [[99_000, 900]]]
        var retention = HistoryRetention(seconds: 10, saved: saved)
        var status = StoreStatus()
        status.revision = 500
        #expect(retention.advance(byMilliseconds: 1, status, isUnderPressure: false) == nil)
        #expect(retention.advance(byMilliseconds: 10_000, status, isUnderPressure: false) == 500)
    }
}
