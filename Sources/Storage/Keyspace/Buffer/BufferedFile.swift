import Basics
import LMDB
import Synchronization

/// A keyspace's file, and the recent changes that wait in memory for it
/// (docs/internals/decisions/0032-write-buffer.md).
///
/// The writer adds to the newest layer. A commit begins by freezing that layer, writes it in one
/// transaction on any thread, and then drops it. A reader sees both layers on top of the file, so
/// it does not matter to it whether the commit has ended.
///
/// The caller sees to it that only one thread at a time changes or freezes. All else is safe on any
/// thread.
final class BufferedFile: Sendable {
    /// What a reader sees on top of the file.
    struct Layers: Sendable {
        var newest = Layer()
        /// Of the last change that was published in `newest`; 0 if it has none.
        var sequence: UInt64 = 0
        var frozen: Layer?

        @unsafe func view(over file: TransactionView) -> LayeredView {
            unsafe LayeredView(
                file, upper: sequence == 0 ? nil : newest.view(at: sequence),
                lower: frozen?.view(at: .max))
        }
    }

    private struct Shared {
        var layers = Layers()
        var load = BufferLoad()
        /// The states that the newest layer, the frozen one and the file lead to.
        var newest: StoredState
        var frozen: StoredState
        var filed: StoredState
        /// A thread is writing the frozen layer, and has made so many steps.
        var writingSteps: UInt?
        /// Not nil while the file holds part of a change: the idle readers of the state before it.
        var held: [FileReader]?
        /// A change or a commit has failed so that no other may follow.
        var failure: KeyspaceError?
    }

    /// Stepping over so many deleted keys takes about as long as a commit.
    private static let skippedKeysMax: Int = 1_000_000

    let environment: Environment
    let rules: BufferRules
    /// For errors. A defragmented file has moved since the environment was opened.
    let path: String
    private let shared: Monitor<Shared>
    /// Rises before the file can get a change that the layers of earlier readers do not hide.
    private let epoch: Atomic<UInt64> = Atomic(0)
    private let metrics: KeyspaceMetrics

    init(
        _ environment: Environment, path: String, _ stored: StoredState, _ options: Keyspace.Options
    ) {
        (self.environment, self.path) = (environment, path)
        (rules, metrics) = (options.buffer, options.metrics)
        shared = Monitor(Shared(newest: stored, frozen: stored, filed: stored))
    }

    /// The state that the file has by itself.
    var filed: StoredState { shared.withLock { $0.filed } }

    var load: BufferLoad {
        shared.withLock { shared in
            var load: BufferLoad = shared.load
            load.endsCompaction = shared.newest.compactDone > shared.frozen.compactDone
            load.isPressing = shared.layers.newest.skippedKeys > Self.skippedKeysMax
            return load
        }
    }

    /// About how much the layers make these tables grow, or shrink.
    func addedBytes(to tables: [Database]) -> Int {
        let layers: Layers = shared.withLock { $0.layers }
        return tables.reduce(0) {
            $0 + layers.newest.addedBytes(to: $1) + (layers.frozen?.addedBytes(to: $1) ?? 0)
        }
    }

    // MARK: Reading

    /// Calls `body` with the newest state that was published.
    ///
    /// - Parameter reader: of this file. It is reset before and after.
    func read<Value>(
        with reader: FileReader, _ body: (LayeredView) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        while true {
            let (layers, seen, held) = shared.wait { shared -> (Layers, UInt64, FileReader?)? in
                if shared.held?.isEmpty == true { return nil }
                return (shared.layers, epoch.load(ordering: .relaxed), shared.held?.popLast())
            }
            defer { withExtendedLifetime(layers) {} }
            if let held {
                defer { giveBack(held, of: seen) }
                return unsafe try body(layers.view(over: held.transaction.view))
            }
            try reader.renew()
            defer { reader.transaction.reset() }
            // With the same epoch, the file has at most the frozen layer of those that were taken.
            atomicMemoryFence(ordering: .acquiring)
            guard epoch.load(ordering: .relaxed) == seen else { continue }
            return unsafe try body(layers.view(over: reader.transaction.view))
        }
    }

    private func giveBack(_ reader: FileReader, of seen: UInt64) {
        shared.wakeAll { shared in
            if epoch.load(ordering: .relaxed) == seen { shared.held?.append(reader) }
        }
    }

    // MARK: Changing

    /// The layers to which the next change adds.
    func layersToChange() throws(KeyspaceError) -> Layers {
        try shared.withLock { shared throws(KeyspaceError) in
            if let failure = shared.failure { throw failure }
            assert(shared.held == nil, "a large change has ended before the next one begins")
            return shared.layers
        }
    }

    /// Shows readers the change after the last one in the newest layer.
    func publish(_ stored: StoredState) {
        shared.withLock { shared in
            shared.layers.sequence += 1
            shared.load.bytes = shared.layers.newest.weight
            shared.newest = stored
        }
    }

    /// Shows readers the file alone, which has every change now.
    func publish(filed stored: StoredState) {
        shared.wakeAll { shared in
            assert(shared.layers.frozen == nil, "the file has taken the layers in their order")
            epoch.wrappingAdd(1, ordering: .sequentiallyConsistent)
            if shared.layers.sequence > 0 || shared.held != nil { shared.layers = Layers() }
            (shared.load, shared.held) = (BufferLoad(), nil)
            (shared.newest, shared.frozen, shared.filed) = (stored, stored, stored)
        }
    }

    /// Keeps readers, and with them LMDB's pages, at the present state until `publish(filed:)`.
    func holdReaders() throws(KeyspaceError) {
        var held: [FileReader] = []
        for _ in 0..<ReaderPool.readersMax {
            let reader = try FileReader(environment)
            try reader.renew()
            held.append(reader)
        }
        shared.withLock { shared in
            assert(shared.layers.frozen == nil, "no commit moves the file under the held readers")
            epoch.wrappingAdd(1, ordering: .sequentiallyConsistent)
            shared.held = held
        }
    }

    /// Refuses all further changes and commits. Reads go on.
    func fail(_ error: KeyspaceError) { shared.withLock { $0.failure = $0.failure ?? error } }

    // MARK: Committing

    /// Freezes the newest layer, unless it is empty or another one is still frozen. Returns whether
    /// there is a frozen layer now.
    @discardableResult
    func freeze() -> Bool {
        shared.withLock { shared in
            guard shared.layers.frozen == nil else { return true }
            guard shared.layers.sequence > 0, shared.held == nil else { return false }
            epoch.wrappingAdd(1, ordering: .sequentiallyConsistent)
            shared.layers = Layers(frozen: shared.layers.newest)
            shared.load = BufferLoad(committingBytes: shared.load.bytes)
            shared.frozen = shared.newest
            return true
        }
    }

    /// Returns once the layer that is frozen now is in the file. If another thread is writing it,
    /// this waits for that one. After a full disk the layer stays frozen for another try.
    ///
    /// - Parameter step: is called as long as the writing makes progress.
    func writeFrozen(step: () -> Void = {}) throws(KeyspaceError) {
        guard let layer: Layer = try claimFrozen(step) else { return }
        do throws(KeyspaceError) {
            unsafe try write(layer) {
                shared.wakeAll { $0.writingSteps? &+= 1 }
                step()
            }
        } catch {
            shared.wakeAll { $0.writingSteps = nil }
            throw error
        }
        shared.wakeAll { shared in
            assert(shared.layers.frozen === layer, "only its writer drops a frozen layer")
            assert(
                shared.filed.state.appliedIndex <= shared.frozen.state.appliedIndex,
                "the file never goes back")
            (shared.layers.frozen, shared.load.committingBytes) = (nil, 0)
            (shared.filed, shared.writingSteps) = (shared.frozen, nil)
        }
    }

    /// Nil once the layer needs no writing any more.
    private func claimFrozen(_ step: () -> Void) throws(KeyspaceError) -> Layer? {
        let wanted: Layer? = shared.withLock { $0.layers.frozen }
        var seen: UInt?
        while true {
            let answer = shared.wait { shared -> Result<Layer?, KeyspaceError>?? in
                if let failure = shared.failure { return .failure(failure) }
                guard wanted != nil, shared.layers.frozen === wanted else { return .success(nil) }
                guard let steps: UInt = shared.writingSteps else {
                    shared.writingSteps = 0
                    return .success(wanted)
                }
                return exchange(&seen, with: steps) == steps ? nil : .some(nil)
            }
            if let answer { return try answer.get() }
            step()
        }
    }

    /// Writes a layer in one transaction, and syncs it if commits are deferred.
    ///
    /// - Parameter last: makes further changes in the same transaction.
    func write(
        _ layer: Layer, step: () -> Void,
        last: (TransactionChanges) throws(LMDBError) -> Void = { _ in }
    ) throws(KeyspaceError) {
        let began: MonotonicTime = .now()
        do throws(LMDBError) {
            let transaction = try environment.beginWrite()
            unsafe try transaction.changes.write(layer.view(at: .max), step: step)
            unsafe try last(transaction.changes)
            try transaction.commit()
        } catch {
            let failure = KeyspaceError(error)
            guard rules.defersCommits, failure.code == .inputOutput else { throw failure }
            throw failedSync(error)
        }
        if rules.defersCommits { try sync() }
        metrics.commit.observe(from: began, to: .now())
    }

    /// Forces what is committed to the disk.
    func sync() throws(KeyspaceError) {
        do throws(LMDBError) { try environment.sync() } catch { throw failedSync(error) }
    }

    private func failedSync(_ error: LMDBError) -> KeyspaceError {
        let failure = KeyspaceError(.syncFailed, "\(path): \(error)")
        fail(failure)
        return failure
    }
}
