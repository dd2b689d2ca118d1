import Basics
import PluginCore

/// The entry point of a program that a server runs because of `--plugin PATH`.
///
/// ```swift
/// try await StorePlugin.run(Totals(), name: "totals")
/// ```
public enum StorePlugin {
    /// Runs the reconciler on the server's own store whenever this copy leads, and returns when the
    /// server stops. Its messages go to the server's log.
    public static func run(_ reconciler: some KeyReconciler, name: String) async throws {
        let client = StoreClient(try PluginLink().store)
        let failure: Locked<(any Error)?> = Locked(nil)
        try await PluginLink.whileServerRuns {
            do { try await client.run(reconciler, name: name, log: PluginLink.log) } catch {
                failure.withLock { $0 = error }
            }
        }
        if let error: any Error = failure.withLock({ $0 }) { throw error }
    }
}
