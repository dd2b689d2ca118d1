package import Basics
import Documents
import Host

/// Keeps a replica's `RevisionTimes` current, and saves them in its directory.
package final class RevisionTimesService: Sendable {
    /// A crash loses at most this much of the record, which makes those times less exact.
    private static let saveMilliseconds: UInt64 = 60_000

    private let path: String
    private let times: Locked<RevisionTimes>

    /// - Parameter directory: the replica's.
    package init(directory: String) async {
        let path: String = directory + "/revision-times.json"
        let saved: JSON? = try? await onThread { try JSON.parse(Files.load(path)) }
        self.path = path
        times = Locked(RevisionTimes(saved: saved))
    }

    /// The record as it is saved, and as clients get it.
    package var document: Bytes { times.withLock { $0 }.saved.bytes() }

    /// Runs until the task is cancelled.
    ///
    /// - Parameter revision: gives the newest one, or nil while the replica may be behind.
    package func run(revision: @escaping @Sendable () -> Int64?) async {
        var saved: Int64? = times.withLock { $0.newestRevision }
        while !Task.isCancelled {
            let due: MonotonicTime = .now().advanced(milliseconds: Self.saveMilliseconds)
            await Pulse.polls.poll(everyMilliseconds: RevisionTimes.intervalMilliseconds) {
                look(at: revision()) != saved && due <= .now()
            }
            saved = look(at: revision())
            // A failed save only makes times less exact after a restart.
            let content: Bytes = document
            try? await onThread { [path] in try Files.save(path, content, mode: 0o600) }
        }
    }

    /// Returns the newest revision in the record.
    private func look(at revision: Int64?) -> Int64? {
        times.withLock { times in
            if let revision { times.observe(revision, at: .now()) }
            return times.newestRevision
        }
    }
}
