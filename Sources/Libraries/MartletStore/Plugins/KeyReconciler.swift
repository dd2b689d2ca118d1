import PluginCore
import Store

/// The logic of a plugin on plain keys: it says what a change concerns, and what should be written
/// about that. Both functions work on keys in memory, and must do no IO.
///
/// ```swift
/// struct Totals: KeyReconciler {
///     let watched: [Keys] = [.prefix("orders/"), "total"]
///
///     func subjects(of change: Revision.Change) -> [String] { ["total"] }
///
///     func reconcile(_ subject: String, _ decision: inout Decision) throws {
///         let orders = try decision.range(.prefix("orders/"))
///         decision.put("total", "\(orders.count)".utf8)
///     }
/// }
/// ```
public protocol KeyReconciler: Sendable {
    /// Names one piece of work, such as the ID of an order.
    associatedtype Subject: Hashable & Comparable & Sendable

    /// All keys that `reconcile` reads. The leader keeps them in memory.
    var watched: [Keys] { get }

    /// What needs a reconcile because a watched key has changed. A new leader passes every watched
    /// key as a creation. It cannot pass the keys that were deleted while nobody led, so also watch
    /// the keys that you write.
    func subjects(of change: Revision.Change) throws -> [Subject]

    /// Decides from the present state what should be written. If it throws, nothing is written, and
    /// the subject is tried again after a growing pause.
    func reconcile(_ subject: Subject, _ decision: inout Decision) throws
}

extension KeyValueStore {
    /// Runs a reconciler whenever this process leads the election `name`, until the task is
    /// cancelled. Run it in every process that should be able to take over.
    ///
    /// It outlasts failures of the store and the loss of the leadership, and throws only if the
    /// store is closed, has failed, or refuses the client.
    ///
    /// - Parameters:
    ///   - name: the election uses all keys below `NAME/`, so none of them may be watched.
    ///   - log: gets a line for each change of leadership and each failed reconcile. Without one,
    ///     the failed reconciles go to standard error.
    public func run(
        _ reconciler: some KeyReconciler, name: String,
        log: (@Sendable (String) -> Void)? = nil
    ) async throws {
        guard !name.isEmpty, !reconciler.watched.isEmpty else {
            throw EmbeddedStoreError(.invalidArgument, "a plugin needs a name and keys to watch")
        }
        let claims: KeyRange = Keys.prefix(name + "/").range
        guard !reconciler.watched.contains(where: { $0.range.overlaps(claims) }) else {
            throw EmbeddedStoreError(
                .invalidArgument, "the plugin watches keys below \(name)/, which its election needs"
            )
        }
        let report: @Sendable (String) -> Void = log ?? PluginLink.log
        while !Task.isCancelled {
            do {
                try await withLeadership(of: name, value: [], seconds: 5) { lock in
                    log?("\(name): leads")
                    try await PluginTerm(reconciler, lock) { report("\(name): \($0)") }.run()
                }
            } catch let error as EmbeddedStoreError where error.isPassing {
                log?("\(name): \(error)")
                try? await clock.sleep(for: .milliseconds(200))
            } catch {
                if !Task.isCancelled { throw error }
            }
        }
    }
}
