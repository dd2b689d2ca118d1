import Basics
package import LMDB

/// Entries that a replica has applied and its file does not have, applied once more in memory by a
/// process that only reads the file. It fits only the state of the file that it was made on.
package final class UncommittedTail {
    private let layer = Layer()
    private let tables: Tables
    private let environment: Environment
    private var auth: AuthSnapshot
    package private(set) var stored: StoredState

    package init(over file: StateView, of environment: Environment) throws(KeyspaceError) {
        (tables, self.environment, stored) = (file.tables, environment, file.stored)
        auth = try file.auth()
    }

    package func apply(_ batch: [AppliedEntry], over file: StateView) throws(KeyspaceError) {
        let changes = unsafe LayeredChanges(
            layer, sequence: 1, over: nil, file.transaction.file, of: environment)
        var applier = unsafe Applier(changes, tables, stored, auth: auth)
        for entry in batch { _ = try applier.apply(entry) }
        (stored, auth) = (applier.stored, applier.auth)
    }

    /// It is valid while both the tail and the file's view are.
    package func view(over file: StateView) -> StateView {
        unsafe StateView(
            LayeredView(file.transaction.file, upper: layer.view(at: .max)), tables, stored)
    }
}
