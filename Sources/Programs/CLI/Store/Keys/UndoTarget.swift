import Backup
import Basics
import Documents
import EtcdAPI
import HTTP
import Health
import History
import Host
import Housekeeping
import Inspection
import PlainKeys
import RemoteStore
import Store

/// The state that `martlet store undo` goes back to.
struct UndoTarget {
    let revision: Int64
    let pages: any KeyPages
    /// They open the preview, and say which revision was chosen and how exact it is.
    let lines: [String]

    /// Turns `--to` and `--from` into a target, or says why there is none.
    struct Finder {
        let prefix: Bytes
        private let store: RemoteStore
        private let connection: StoreConnection

        init(_ prefix: Bytes, store: RemoteStore, connection: StoreConnection) {
            (self.prefix, self.store, self.connection) = (prefix, store, connection)
        }

        /// A user who may read the prefix may read this key.
        private var probe: KeyRange { .key(prefix.isEmpty ? [0] : prefix) }

        func newestRevision() async throws(StoreError) -> Int64 { try await read(at: 0) }

        /// Returns the newest revision, or throws if the given one cannot be read.
        private func read(at revision: Int64) async throws(StoreError) -> Int64 {
            var request = RangeRequest(probe, revision: revision)
            request.countOnly = true
            return try await store.range(request).revision
        }

        /// Without a moment, it is the newest state of the snapshot.
        func find(_ moment: Moment?, in snapshot: String?) async throws -> UndoTarget {
            if let snapshot { return try find(moment, in: try SavedKeys(snapshot)) }
            let newest: Int64 = try await newestRevision()
            let revision: Int64
            var lines: [String] = []
            switch try Self.resolved(moment, newest: newest) {
            case .revision(let given): revision = given
            case .time(let time):
                let bounds: RevisionTimes.Bounds = try await bounds(at: time)
                revision = bounds.before.revision
                let now = RevisionTimes.Sighting(
                    revision: try await newestRevision(), time: .now())
                lines = try UndoText.exactness(of: time, bounds.before, bounds.after ?? now)
            }
            try await requireRetained(revision)
            return UndoTarget(
                revision: revision, pages: StorePages(store, .prefix(prefix), at: revision),
                lines: lines.isEmpty ? ["back to revision \(revision)"] : lines)
        }

        private static func resolved(_ moment: Moment?, newest: Int64) throws(HostError) -> Moment {
            let resolved: Moment =
                moment?.resolvingSeconds(newestRevision: newest)
                ?? .revision(newest)
            if case .time(let time) = resolved, time > .now() {
                throw HostError("\(UndoText.text(time)) is in the future")
            }
            return resolved
        }

        private func find(_ moment: Moment?, in saved: SavedKeys) throws -> UndoTarget {
            var revision: Int64 = saved.revisions.upperBound
            let holds: String =
                "holds the revisions \(saved.revisions.lowerBound) to \(revision)"
            let time = WallTime(milliseconds: saved.savedMilliseconds)
            let isDated: Bool = saved.savedMilliseconds > 0
            switch try Self.resolved(moment, newest: revision) {
            case .revision(let given):
                guard saved.revisions.contains(given) else {
                    throw HostError("the snapshot \(holds), and not \(given)")
                }
                revision = given
            case .time:
                throw HostError(
                    "the snapshot \(holds) without their times; give --to a revision, or leave it"
                        + " out for the newest")
            }
            let origin: String = isDated ? "saved at \(UndoText.text(time))" : "in the file"
            return UndoTarget(
                revision: revision, pages: try saved.pages(of: .prefix(prefix), at: revision),
                lines: ["back to revision \(revision) of the snapshot \(origin)"])
        }

        private func requireRetained(_ revision: Int64) async throws {
            guard revision > 0 else { throw HostError("a store's revisions begin at 1") }
            do throws(StoreError) { _ = try await read(at: revision) } catch {
                if error.code == .futureRevision {
                    let newest: Int64 = try await newestRevision()
                    throw HostError("revision \(revision) is after the newest, \(newest)")
                }
                guard error.code == .compacted else { throw error }
                throw HostError(
                    "revision \(revision) is compacted, and the oldest revision is"
                        + " \(try await oldestRevision(after: revision)); --from SNAPSHOT reads an"
                        + " earlier state from a file")
            }
        }

        /// In etcd's API, only a watch that starts too early is told the compacted revision.
        private func oldestRevision(after compacted: Int64) async throws(StoreError) -> Int64 {
            let watch: any WatchStream = store.watch(WatchRequest(probe, startRevision: compacted))
            defer { watch.cancel() }
            while true {
                do throws(StoreError) { _ = try await watch.next() } catch {
                    guard error.code == .compacted else { throw error }
                    return error.compactRevision
                }
            }
        }

        /// Asks every endpoint, because a member knows nothing of the time in which it was down.
        private func bounds(at time: WallTime) async throws -> RevisionTimes.Bounds {
            let calls: [Task<Result<Bytes, GRPCStatus>, Never>] = connection.allEndpoints.map {
                let channel: GRPCChannel = connection.channel(to: $0)
                return Task {
                    defer { channel.close() }
                    return await channel.call(AdminService.revisionTimesPath, seconds: 3)
                }
            }
            var records: [RevisionTimes] = []
            var failure: GRPCStatus?
            for call in calls {
                switch await call.value {
                case .success(let answer):
                    records.append(RevisionTimes(saved: try? JSON.parse(answer)))
                case .failure(let status): if failure?.code != .unimplemented { failure = status }
                }
            }
            let best: RevisionTimes.Bounds? = records.compactMap { $0.bounds(at: time) }.max {
                ($0.before.revision, $0.before.time) < ($1.before.revision, $1.before.time)
            }
            if let best { return best }
            var cause: String = "the store has recorded no times yet"
            if let start: WallTime = records.compactMap(\.start).min() {
                cause = "the store's record of times begins at \(UndoText.text(start))"
            } else if let failure, records.isEmpty {
                cause =
                    failure.code == .unimplemented
                    ? "this store, like etcd, records no times" : failure.message
            }
            throw HostError(
                "the revision at \(UndoText.text(time)) is not known: \(cause); give --to a"
                    + " revision, or use --from SNAPSHOT")
        }
    }
}
