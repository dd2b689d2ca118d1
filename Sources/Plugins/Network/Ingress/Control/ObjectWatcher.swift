import AddressRecords
import Basics
import IngressRoutes
import NetworkBudget
import ObjectCache
import Objects
import Reconciling
import Store

/// Follows single objects by their keys, which is how the node gate shows Secrets and ConfigMaps.
final class ObjectWatcher: Sendable {
    private struct OverBudget: Error, CustomStringConvertible {
        let description: String = "the namespace would exceed \(NamespaceRoutes.memoryLimit)"
    }

    /// Each watch takes a stream of the store connection. Further objects are polled.
    private static let watchesMax: Int = 500
    private static let namespaceWatchesMax: Int = 250
    /// An object is charged only once it has been read.
    private static let namespaceReadsMax: Int = 8

    let memory: SharedBudget
    private let store: any Store
    /// By namespace.
    private let watches: Locked<[String: Int]> = Locked([:])
    /// By namespace, those that read and then those that wait.
    private let readers: Locked<[String: [Wakeup]]> = Locked([:])

    init(store: any Store, memory: SharedBudget) {
        self.store = store
        self.memory = memory
    }

    /// Calls `load` with each reading, which may be the same as the last or nil for a missing
    /// object, and `fail` after four failures in a row. An object that does not fit into the
    /// memory budget is unloaded and then fails. Returns when the task is cancelled.
    func follow(
        _ object: ObjectReference, load: (KeyValue?) throws -> Void, fail: (any Error) -> Void
    ) async {
        let range = KeyRange.key(object.kind.key(namespace: object.namespace, name: object.name))
        let account: BudgetAccount = memory.account(.referenced, ifRefused: "It is not loaded")
        defer { account.claim([], replacing: [object]) }
        var failures: Int = 0
        while !Task.isCancelled {
            do {
                var response: RangeResponse = try await read(range, in: object.namespace)
                account.claim(try Self.claims(response.keyValues, as: object), replacing: [object])
                let isRefused: Bool = account.refuses(object)
                guard !Task.isCancelled else { return }
                try load(isRefused ? nil : response.keyValues.first)
                if isRefused { fail(OverBudget()) }
                // It would stay in memory while this waits.
                response.keyValues = []
                failures = 0
                if reserveWatch(in: object.namespace) {
                    defer { releaseWatch(in: object.namespace) }
                    try await waitForChange(of: range, after: response.revision) {
                        account.refuses(object) != isRefused
                    }
                } else {
                    try await Task.sleep(for: .seconds(10))
                }
            } catch {
                failures += 1
                if failures == 4, !Task.isCancelled { fail(error) }
                try? await Task.sleep(for: .milliseconds(200 * min(failures, 10)))
            }
        }
    }

    private func read(_ range: KeyRange, in namespace: String) async throws -> RangeResponse {
        let turn = Wakeup()
        readers.withLock { $0[namespace, default: []].append(turn) }
        defer {
            readers.withLock { lines in
                lines[namespace]?.removeAll { $0 === turn }
                if lines[namespace]?.isEmpty == true { lines[namespace] = nil }
            }
            for next in reading(in: namespace) { next.signal() }
        }
        while !reading(in: namespace).contains(where: { $0 === turn }) {
            try Task.checkCancellation()
            await turn.wait()
        }
        return try await store.range(RangeRequest(range))
    }

    private func reading(in namespace: String) -> [Wakeup] {
        readers.withLock { Array($0[namespace, default: []].prefix(Self.namespaceReadsMax)) }
    }

    /// The address pool is a setting of the cluster, which no tenant may displace.
    private static func claims(_ found: [KeyValue], as object: ObjectReference) throws
        -> [MemoryClaim]
    {
        if (object.namespace, object.name) == (AddressPool.namespace, AddressPool.name) {
            return []
        }
        return try found.map {
            let bytes: Int = CompiledSize.entry + CompiledSize.credentialFactor * $0.value.count
            return MemoryClaim(bytes, for: try Object.decode($0, as: object.kind))
        }
    }

    /// Also returns once a change in the memory budget makes `hasTurned` true.
    private func waitForChange(
        of range: KeyRange, after revision: Int64, or hasTurned: @escaping @Sendable () -> Bool
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await self.waitForChange(of: range, after: revision) }
            tasks.addTask {
                await self.memory.withWakeup { wakeup in
                    while !Task.isCancelled, !hasTurned() { await wakeup.wait() }
                }
            }
            defer { tasks.cancelAll() }
            try await tasks.next()
        }
    }

    func waitForChange(of range: KeyRange, after revision: Int64) async throws {
        let watch: any WatchStream = store.watch(WatchRequest(range, startRevision: revision + 1))
        defer { watch.cancel() }
        try await withTaskCancellationHandler {
            while try await watch.next().events.isEmpty {}
        } onCancel: {
            watch.cancel()
        }
    }

    private func reserveWatch(in namespace: String) -> Bool {
        watches.withLock { counts in
            guard counts.values.reduce(0, +) < Self.watchesMax,
                counts[namespace, default: 0] < Self.namespaceWatchesMax
            else { return false }
            counts[namespace, default: 0] += 1
            return true
        }
    }

    private func releaseWatch(in namespace: String) {
        watches.withLock { counts in
            counts[namespace, default: 0] -= 1
            if counts[namespace] == 0 { counts[namespace] = nil }
        }
    }
}
