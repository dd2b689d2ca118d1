package import Basics
import Glibc
import Host
import Journal
import Keyspace
import Kinds
package import ObjectCache
import Objects
import Store

/// The real keyspace without a log, with leases on the simulated clock. Each commit is decoded
/// once, and all readers share its objects.
package final class SandboxStore: @unchecked Sendable {
    /// The state to which `restore` returns.
    package struct Backup {
        fileprivate let commands: [Command]
        fileprivate let objects: ObjectTable
    }

    private static let historyMax: Int = 20_000

    /// Every Kubernetes object, by key.
    package private(set) var objects: ObjectTable = ObjectTable(indexes: [.node])
    package private(set) var isUp: Bool = true
    /// Called after each commit, with its journal entry if it has one.
    package var onCommit: ((CacheBatch, Bytes?) -> Void)?
    /// Of the last commit that changed more than Events and Leases.
    package private(set) var lastChange: MonotonicTime = MonotonicTime(nanoseconds: 0)

    let timeline: Timeline
    /// The API server's cache, which is never behind.
    weak var cache: ObjectCache?
    var followers: [Follower] = []
    /// The commits that watches can still get, from the one with the number `historyStart` on.
    private(set) var history: [CacheBatch] = []
    private(set) var historyStart: Int = 0
    private(set) var keyspace: Keyspace
    private var watch: KeyspaceWatch
    /// Nil if no backup will be taken.
    private var commands: [Command]?
    private var lessor: Lessor = Lessor()
    private var lastLease: Int64 = 0

    init(_ timeline: Timeline, allowsBackups: Bool) throws {
        self.timeline = timeline
        commands = allowsBackups ? [] : nil
        keyspace = try Self.open()
        watch = keyspace.watch(WatchRequest(.all))
        expireLeases()
    }

    package var revision: Int64 { keyspace.revision }
    var historyEnd: Int { historyStart + history.count }

    /// The file is unlinked at once, so that a crash leaves nothing behind.
    private static func open() throws -> Keyspace {
        let name: String = "martlet-sandbox-\(UInt64.random(in: 0 ... .max))"
        let path: String = (unsafe access("/dev/shm", W_OK) == 0 ? "/dev/shm/" : "/tmp/") + name
        try Files.makeDirectory(path, mode: 0o700)
        defer { Files.remove(path) }
        var options = Keyspace.Options()
        options.mapBytes = 1 << 34
        options.servesHistoryOnCaller = true
        return try Keyspace.open(directory: path, options: options)
    }

    // MARK: Commands

    func apply(_ command: Command) -> CommandResult {
        timeline.use.begin()
        defer { timeline.use.end() }
        let before: Int64 = revision
        let entry = AppliedEntry(index: keyspace.appliedIndex + 1, term: 1, command: command)
        guard let result = try? keyspace.apply([entry]).first else { return .none }
        commands?.append(command)
        if revision > before { publish() }
        return result
    }

    private func publish() {
        let answer: Locked<WatchBatch?> = Locked(nil)
        watch.next(bytesMax: 1 << 40) { result in answer.withLock { $0 = try? result.get() } }
        guard let changes: WatchBatch = answer.withLock({ $0 }) else {
            preconditionFailure("the keyspace's watch has not answered at once")
        }
        var events: [CacheEvent] = []
        var journal: Bytes?
        for event in changes.events {
            let (key, old) = (event.keyValue.key, objects[event.keyValue.key])
            if key == JournalEntry.key { journal = event.keyValue.value }
            guard let kind = old?.kind ?? ResourceKind.parse(key: key)?.kind,
                let object = event.kind == .put ? CachedObject(event.keyValue, kind: kind) : old
            else { continue }
            let isDeletion: Bool = event.kind == .delete
            objects.replace(key, with: isDeletion ? nil : object)
            let revision: Int64 = event.keyValue.modRevision
            events.append(CacheEvent(object, old: old, isDeletion: isDeletion, revision: revision))
            if kind != .event, kind != .lease { lastChange = timeline.now }
        }
        let batch = CacheBatch(events, through: changes.revision)
        history.append(batch)
        cache?.apply(batch)
        onCommit?(batch, journal)
        for follower in followers { follower.offer(batch) }
        if history.count > Self.historyMax { compact(keeping: Self.historyMax / 2) }
    }

    /// Forgets all but the last commits. A watch that has not got the others must list again.
    package func compact(keeping count: Int) {
        let dropped: Int = history.count - count
        guard dropped > 0 else { return }
        let through: Int64 = history[dropped - 1].revision
        history.removeFirst(dropped)
        historyStart += dropped
        _ = apply(.compact(through))
    }

    // MARK: Leases

    func grant(ttlSeconds: Int64) -> Result<LeaseStatus, StoreError> {
        lastLease += 1
        guard case .lease(let result) = apply(.leaseGrant(id: lastLease, ttlSeconds: ttlSeconds))
        else { return .failure(.stopped) }
        lessor.granted(id: lastLease, ttlSeconds: ttlSeconds, now: timeline.now)
        return result
    }

    func revoke(_ id: Int64) -> Result<Int64, StoreError> {
        lessor.revoked(id: id)
        guard case .revision(let result) = apply(.leaseRevoke(id: id)) else {
            return .failure(.stopped)
        }
        return result
    }

    func keepAlive(_ id: Int64) -> Result<LeaseStatus, StoreError> {
        guard case .done(let ttl) = lessor.keepAlive(id: id, now: timeline.now) else {
            return .failure(.leaseNotFound)
        }
        return .success(LeaseStatus(id: id, grantedTTLSeconds: ttl, remainingTTLSeconds: ttl))
    }

    private func expireLeases() {
        if isUp { for id in lessor.expired(now: timeline.now) { _ = revoke(id) } }
        timeline.after(1_000) { self.expireLeases() }
    }

    // MARK: Outages

    /// No request is answered, and every watch breaks.
    package func stop() {
        isUp = false
        for follower in followers { follower.interrupt(nil) }
    }

    /// Every lease gets its whole time again, as under a new leader.
    package func start() {
        guard !isUp else { return }
        isUp = true
        lessor = Lessor()
        for lease in (try? keyspace.leases().get()) ?? [] {
            lessor.granted(id: lease.id, ttlSeconds: lease.grantedTTLSeconds, now: timeline.now)
        }
        for follower in followers { follower.wake() }
    }

    /// Nil unless the sandbox was configured to allow backups.
    package func backup() -> Backup? { commands.map { Backup(commands: $0, objects: objects) } }

    /// Stops the store and turns it back, revisions included.
    package func restore(_ backup: Backup) throws {
        stop()
        keyspace = try Self.open()
        _ = try keyspace.apply(
            backup.commands.enumerated().map {
                AppliedEntry(index: UInt64($0 + 1), term: 1, command: $1)
            })
        watch = keyspace.watch(WatchRequest(.all))
        (commands, objects) = (backup.commands, backup.objects)
        (historyStart, history) = (historyEnd, [])
        cache?.install(objects.objects, at: revision)
        for follower in followers { follower.interrupt(.restore) }
    }
}
