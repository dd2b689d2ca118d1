import Basics
import Disks
import Documents
import Glibc
import Host
package import Logging
import ReplicaCore
package import Store

/// Applies `HistoryRetention` and `EarlyCompaction`. Every replica runs it, because each knows only
/// its own disk.
package struct RetentionService: Sendable {
    /// The present period; 0 keeps all history.
    let seconds: @Sendable () -> UInt64
    let store: any Store
    /// The replica's directory.
    let directory: String
    /// What the replica's keyspace file may grow to.
    let fileBytesMax: @Sendable () -> Int?
    /// What the deletion of all its keys would take.
    let deletionBytes: @Sendable () -> UInt64?
    let log: Logger

    package init(
        seconds: @escaping @Sendable () -> UInt64, store: any Store, directory: String,
        fileBytesMax: @escaping @Sendable () -> Int?,
        deletionBytes: @escaping @Sendable () -> UInt64?, log: Logger
    ) {
        (self.fileBytesMax, self.deletionBytes) = (fileBytesMax, deletionBytes)
        (self.seconds, self.store, self.directory, self.log) = (seconds, store, directory, log)
    }

    /// Runs until the task is cancelled.
    package func run() async {
        repeat {
            let period = seconds()
            if period > 0 {
                await run(while: period)
            } else {
                try? await Task.sleep(for: .seconds(10))
            }
        } while !Task.isCancelled
    }

    /// Saves its checkpoints and returns when the period changes, or the task is cancelled.
    private func run(while period: UInt64) async {
        // A crash keeps history longer by up to this much: one to ten minutes.
        let saveMilliseconds: UInt64 = min(600, max(60, period / 100)) * 1000
        let path: String = directory + "/retention.json"
        var retention = HistoryRetention(
            seconds: period, saved: try? JSON.parse(Files.load(path)))
        var last: MonotonicTime = .now()
        var lastSave: MonotonicTime = last
        var early = EarlyCompaction()
        var hasDeclined: Bool = false
        var isOver: Bool = false
        while !isOver {
            var pause: Int64 = retention.tickMilliseconds
            if let status: StoreStatus = try? await store.status(), status.revision > 0 {
                let now: MonotonicTime = .now()
                let expired: Int64? = retention.advance(
                    byMilliseconds: Int64(clamping: now.milliseconds(since: last)), status)
                last = now
                let room: StoreRoom = await measureRoom(status)
                let isDue: Bool = early.observe(room, now: now)
                if let expired, status.leaderID != 0 {
                    await compact(to: expired)
                } else if isDue, status.leaderID != 0 {
                    await relieve(room, &early, hasDeclined: &hasDeclined)
                }
                // Writes may be refused until a compaction, so a shortage is watched closely.
                if room.isShort { pause = min(pause, 1_000) } else { hasDeclined = false }
            }
            try? await Task.sleep(for: .milliseconds(pause))
            isOver = Task.isCancelled || seconds() != period
            if isOver || last.milliseconds(since: lastSave) >= saveMilliseconds {
                // A failed save only keeps history longer after a restart.
                let saved: Bytes = retention.saved.bytes()
                try? await onThread { [path] in try Files.save(path, saved, mode: 0o600) }
                lastSave = last
            }
        }
    }

    private func measureRoom(_ status: StoreStatus) async -> StoreRoom {
        let disks: [String] = ReplicaDirectory(directory).disks
        var room = StoreRoom(status, disk: ReplicaDirectory.tightest(of: disks))
        room.snapshotBytes = snapshotBytes
        room.fileBytesMax = UInt64(clamping: fileBytesMax() ?? .max)
        room.deletionBytes = deletionBytes() ?? 0
        guard room.diskShortage != nil else { return room }
        do {
            let budget: DiskBudget = try await onThread { [directory] in
                try HostDisks(directory: HostDisks.directory(ofReplica: directory))
                    .budget(at: directory)
            }
            let capacity = Int64(clamping: budget.space.totalBytes)
            room.evictionBytes = budget.byteThresholds.map {
                UInt64(clamping: $0.value(capacity: capacity))
            }.max()
        } catch {
            // A node whose thresholds cannot be read may be evicting now.
            room.evictionBytes = .max
        }
        return room
    }

    /// Compacts early if that helps. It logs only once in each shortage that it does not.
    private func relieve(_ room: StoreRoom, _ early: inout EarlyCompaction, hasDeclined: inout Bool)
        async
    {
        let start: MonotonicTime = .now()
        // A measurement fails if another replica compacts meanwhile. An empty one frees nothing.
        let cost: HistoryCost? = try? await HistoryCost(of: store, room.status)
        if let revision = early.target(room, cost ?? HistoryCost(), start: start, now: .now()) {
            log.warning("space is low: discarding the history before revision \(revision) early")
            await compact(to: revision)
        } else if cost != nil, !exchange(&hasDeclined, with: true) {
            log.warning("space is low, but the history is kept: it would free too little")
        }
    }

    /// Of the newest snapshot file; 0 if that is not known.
    private var snapshotBytes: UInt64 {
        let replica = ReplicaDirectory(directory)
        var status = stat()
        guard let index: UInt64 = try? replica.snapshotIndexes().last,
            unsafe stat(replica.snapshot(index: index), &status) == 0
        else { return 0 }
        return UInt64(clamping: status.st_size)
    }

    private func compact(to revision: Int64) async {
        do throws(StoreError) {
            _ = try await store.compact(to: revision)
        } catch {
            // Another replica may have compacted further.
            if error.code != .compacted {
                log.warning("compacting to \(revision) failed: \(error)")
            }
        }
    }
}
