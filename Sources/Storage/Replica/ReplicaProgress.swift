import Basics
import Keyspace
import ReplicaCore

/// How far a replica is with opening its directory or taking a snapshot. Any thread may use it.
public final class ReplicaProgress: Sendable {
    /// One piece of work. It is shown until its owner releases it, or another one reports.
    final class Work: Sendable {
        private let progress: ReplicaProgress

        init(_ progress: ReplicaProgress) {
            self.progress = progress
        }

        deinit {
            let id = ObjectIdentifier(self)
            progress.current.withLock { if $0?.work == id { $0 = nil } }
        }

        func report(_ text: String) {
            progress.current.withLock { $0 = (ObjectIdentifier(self), text) }
        }

        /// The options, changed so that a restore from a snapshot file reports as `activity`.
        func reporting(
            _ activity: String, _ options: Keyspace.Options = Keyspace.Options()
        ) -> Keyspace.Options {
            var options: Keyspace.Options = options
            options.onRestore = { [weak self] done, total in
                self?.report("\(activity): \(done >> 20) of \(total >> 20) MiB")
            }
            return options
        }
    }

    private let current: Locked<(work: ObjectIdentifier, text: String)?> = Locked(nil)

    public init() {}

    /// The work under way and how far it is, in one line; nil if there is none.
    public var text: String? { current.withLock { $0?.text } }

    /// Opens a replica's directory, and shows how far that is.
    func open(_ settings: ReplicaSettings) throws(ReplicaFailure) -> OpenedReplica {
        let work = Work(self)
        defer { withExtendedLifetime(work) {} }
        work.report("opening its keyspace and log")
        var settings: ReplicaSettings = settings
        settings.keyspace = work.reporting("rebuilding from a snapshot", settings.keyspace)
        settings.onReplay = { [weak work] in work?.report("rebuilding from its log: entry \($0)") }
        return try ReplicaOpening(settings).open()
    }
}
