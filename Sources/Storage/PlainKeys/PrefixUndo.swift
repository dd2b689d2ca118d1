package import Basics
import Store

/// Sets the keys under a prefix back to an earlier state: the shell around `UndoPlanner`.
///
/// The preview and the writes both compare that state with one revision of the store, so the undo
/// writes what was shown or stops. It reads the prefix a second time instead of keeping the plan.
package struct PrefixUndo {
    /// What an undo would do.
    package struct Preview: Sendable {
        package static let examplesMax: Int = 4

        package private(set) var counts: [UndoStep.Kind: Int] = [:]
        /// Of each kind, the steps whose keys were written last, as those are the likeliest to be
        /// somebody else's work.
        package private(set) var examples: [UndoStep.Kind: [UndoStep]] = [:]
        package private(set) var writes: Int = 0
        package private(set) var batches: Int = 0
        /// The whole plan, if it is a single batch.
        fileprivate var onlyBatch: UndoBatch?

        fileprivate mutating func add(_ step: UndoStep) {
            counts[step.kind, default: 0] += 1
            var kept: [UndoStep] = examples[step.kind] ?? []
            let place: Int = kept.count {
                $0.present?.modRevision ?? 0 >= step.present?.modRevision ?? 0
            }
            guard place < Self.examplesMax else { return }
            kept.insert(step, at: place)
            examples[step.kind] = Array(kept.prefix(Self.examplesMax))
        }

        fileprivate mutating func add(_ batch: UndoBatch) {
            onlyBatch = batches == 0 ? batch : nil
            batches += 1
            writes += batch.writes.count
        }
    }

    /// Says that the prefix was written after the preview's revision.
    package struct Conflict: Error {
        /// One of the keys that were put. Nil if they were deleted, or cannot be looked up.
        package let key: Bytes?
    }

    /// The revision that the undo starts from. Going back to it undoes the undo.
    package let revision: Int64
    /// The number of keys that are known to be set back.
    package private(set) var written: Int = 0
    /// The number of keys in a failed batch that may have been written all the same.
    package private(set) var uncertain: Int = 0
    /// The store's revision after the last batch that is known to be written.
    package private(set) var reached: Int64

    private let prefix: Bytes
    private let past: any KeyPages
    private let writer: BatchWriter

    package init(prefix: Bytes, to past: any KeyPages, from revision: Int64, writer: BatchWriter) {
        (self.prefix, self.past, self.writer) = (prefix, past, writer)
        (self.revision, reached) = (revision, revision)
    }

    /// Reads both states and writes nothing. It throws a `ReservedPrefix` if it meets such a key.
    package func preview() async throws -> Preview {
        var preview = Preview()
        var pass: Pass = makePass()
        while let output: UndoPlanner.Output = try await advance(&pass) {
            if case .step(let step) = output { preview.add(step) }
            if case .batch(let batch) = output { preview.add(batch) }
        }
        return preview
    }

    /// Carries out the preview. After an error, `written` and `uncertain` say how far it has come.
    package mutating func apply(_ preview: Preview) async throws {
        if let batch: UndoBatch = preview.onlyBatch { return try await write(batch) }
        var pass: Pass = makePass()
        while written < preview.writes, let output: UndoPlanner.Output = try await advance(&pass) {
            if case .batch(let batch) = output { try await write(batch) }
        }
    }

    /// One reading of both states.
    private struct Pass {
        var planner: UndoPlanner
        var past: any KeyPages
        var present: StorePages
    }

    private func makePass() -> Pass {
        Pass(
            planner: UndoPlanner(.prefix(prefix), limits: writer.limits), past: past,
            present: StorePages(writer.store, .prefix(prefix), at: revision))
    }

    /// Feeds the planner until it has a step or a batch.
    private func advance(_ pass: inout Pass) async throws -> UndoPlanner.Output? {
        while let output: UndoPlanner.Output = pass.planner.next() {
            guard case .needs(let side) = output else { return output }
            let page: [KeyValue]? = try await side == .past ? pass.past.next() : pass.present.next()
            try ReservedPrefix.refuse(among: (page ?? []).lazy.map { $0.key }, under: prefix)
            pass.planner.take(page, of: side)
        }
        return nil
    }

    /// The first batch guards the whole prefix, so that a stale preview writes nothing.
    ///
    /// Later guards are chosen by their cost. A commit's guard reads all changes since its
    /// revision, so it checks what is left of the prefix since the previous batch. A transaction's
    /// compare reads all keys in its range, so it checks the batch's own stretch since the preview.
    private mutating func write(_ batch: UndoBatch) async throws {
        let rest = KeyRange(start: batch.range.start, end: KeyRange.prefix(prefix).end)
        let unchanged: BatchWriter.RangeGuard =
            writer.usesCommits || written == 0 ? (rest, reached) : (batch.range, revision)
        let result: Int64?
        do throws(StoreError) { result = try await writer.write(batch.writes, if: unchanged) } catch
        {
            if error.leavesOutcomeOpen { uncertain = batch.writes.count }
            throw error
        }
        guard let result else {
            var probe = RangeRequest(unchanged.range, limit: 1)
            (probe.keysOnly, probe.minModRevision) = (true, revision + 1)
            throw Conflict(key: try? await writer.store.range(probe).keyValues.first?.key)
        }
        written += batch.writes.count
        reached = result
    }
}
