package import Backup
package import Basics
package import Supervisor

/// What the reading or writing of a backup or a volume tells whoever waits for it.
package enum TransferEvent: Sendable {
    /// What is being done, while the length is not known.
    case activity(String)
    case advanced(TransferMeter, done: UInt64, total: UInt64)
    case ended
    case notice(Notice)
    /// A signal ends the process next.
    case interrupted

    /// The command line sets this once.
    package static let observer: Locked<(any TransferObserver)?> = Locked(nil)

    /// Transfers on several threads reach the observer one at a time.
    package func report() { Self.observer.withLock { $0?.show(self) } }
}

package protocol TransferObserver: Sendable {
    mutating func show(_ event: TransferEvent)
}

/// Reports how far one transfer is.
package struct TransferMeter: Sendable {
    package let start: MonotonicTime = .now()
    /// Set for a transfer whose progress matters even in a log.
    package let subject: String?

    package init(subject: String? = nil) { self.subject = subject }

    package func report(_ activity: String) { TransferEvent.activity(activity).report() }

    package func update(done: UInt64, of total: UInt64) {
        TransferEvent.advanced(self, done: min(done, total), total: total).report()
    }

    /// Reports how much of the backup has been read, and returns its next piece.
    package func nextPiece(of reader: BackupReader) throws -> Bytes? {
        let (done, total) = reader.progress
        update(done: done, of: total)
        return try reader.nextPiece()
    }

    package func finish() { TransferEvent.ended.report() }
}
