import Host
package import HostFiles

/// The steps of the backup schedule whose last try has failed, for `martlet status`. Each has a
/// file `DATA-DIR/STEP.failed` with the reason.
package struct BackupFailures: Sendable {
    private static let steps: [String] = ["backups", "remote backups"]

    private let directory: DataDirectory

    package init(_ directory: DataDirectory) { self.directory = directory }

    /// Records a step's failure, or with nil its success. Blocking.
    package func note(_ failure: String?, of step: String) throws {
        guard Self.steps.contains(step) else { return }
        guard let failure else { return Files.remove(path(step)) }
        try Files.save(path(step), text: failure, mode: 0o600)
    }

    /// The reason for which a step last failed; nil if it has succeeded since.
    package func reason(_ step: String) throws -> String? {
        try Files.readTextIfPresent(path(step))
    }

    /// A line for each failing step.
    package func all() throws -> [String] {
        try Self.steps.compactMap { step in try reason(step).map { "\(step): \($0)" } }
    }

    private func path(_ step: String) -> String {
        "\(directory.path)/\(step.replacing(" ", with: "-")).failed"
    }
}

extension StoredHost {
    /// Whether the servers of this directory take backups by themselves.
    package func hasBackupSchedule() throws -> Bool {
        let settings: BackupSettings = try backups
        guard settings.everySeconds != 0, try layout.externalStore == nil else {
            return false
        }
        guard let host = try joined else { return settings.isGiven }
        return host.identity.role == .server
    }
}
