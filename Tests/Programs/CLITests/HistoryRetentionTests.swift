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
            let target = retention.advance(byMilliseconds: 60_000, status)
            status.compactRevision = target ?? status.compactRevision
            let kept = status.revision - status.compactRevision
            #expect(minute < 1440 ? status.compactRevision == 0 : (1440...1445).contains(kept))
        }
        #expect(retention.saved["checkpoints"]?.elements.count == 289)
    }

    @Test func aDamagedFileStartsThePeriodAnew() {
        var retention = HistoryRetention(seconds: 86_400, saved: "damaged")
        var status = StoreStatus()
        status.revision = 800
        #expect(retention.advance(byMilliseconds: 86_400_000, status) == nil)
        #expect(retention.tickMilliseconds == 10_000)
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
                    byMilliseconds: 60_000, status)
                status.compactRevision = target ?? status.compactRevision
            }
            #expect(status.compactRevision == (minute < 10 ? 0 : status.revision - 10))
        }
    }

    @Test func thePeriodStartsAnewAfterARestore() {
        let saved: JSON = ["format": 1, "checkpoints": [[99_000, 900]]]
        var retention = HistoryRetention(seconds: 10, saved: saved)
        var status = StoreStatus()
        status.revision = 500
        #expect(retention.advance(byMilliseconds: 1, status) == nil)
        #expect(retention.advance(byMilliseconds: 10_000, status) == 500)
    }
}
