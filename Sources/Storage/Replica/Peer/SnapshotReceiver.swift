import Basics
import Dispatch
import Keyspace
import ReplicaCore

/// Takes a snapshot that a peer streams.
final class SnapshotReceiver: @unchecked Sendable {
    // Sendable because it is used on `queue` until the end of the stream, and by one checking
    // thread afterwards.

    /// What the last frame says.
    struct End: Sendable {
        var term: UInt64
    }

    /// A smaller snapshot is not worth further threads.
    private static let buildAheadBytes: UInt64 = 1 << 20

    let from: UInt64
    private let name: String
    private var intake: SnapshotIntake?
    private let notice: @Sendable (String) -> Void
    private let use: ExclusiveUse = ExclusiveUse()
    /// Writing blocks, and the event loop also carries the heartbeats.
    private let queue: DispatchQueue = DispatchQueue(label: "snapshot-in")
    private var hasFailed: Bool = false
    private let work: ReplicaProgress.Work
    private var receivedBytes: UInt64 = 0 {
        didSet { work.report("receiving a snapshot: \(receivedBytes >> 20) MiB so far") }
    }

    private var options: Keyspace.Options { work.reporting("installing a snapshot") }

    init(
        from: UInt64, _ name: String, _ notice: @escaping @Sendable (String) -> Void,
        _ progress: ReplicaProgress
    ) {
        work = ReplicaProgress.Work(progress)
        self.from = from
        self.name = name
        self.notice = notice
    }

    /// Call it before the first frame. It answers on another thread with what an earlier transfer
    /// left, or with nil if the file cannot be made.
    func open(
        in directory: ReplicaDirectory, _ done: @escaping @Sendable (SnapshotResumePoint?) -> Void
    ) {
        queue.async { [self] in
            intake = try? SnapshotIntake(directory, from: from)
            done(intake?.resumePoint)
        }
    }

    /// Takes frames in order, and answers on another thread: with an `End` for the last one. The
    /// frames after a failure are dropped without an answer.
    func take(
        _ frame: PeerFrame, _ done: @escaping @Sendable (Result<End?, PeerProtocolError>) -> Void
    ) {
        queue.async {
            guard !self.hasFailed, let intake = self.intake else { return }
            done(Result { () throws(PeerProtocolError) in try self.write(frame, to: intake) })
        }
    }

    private func write(
        _ frame: PeerFrame, to intake: SnapshotIntake
    ) throws(PeerProtocolError) -> End? {
        use.begin()
        defer { use.end() }
        do {
            switch frame.kind {
            case .snapshotBegin:
                let point = try SnapshotResumePoint(decoding: frame.body)
                try intake.begin(point)
                receivedBytes = point.offset
                notice(
                    "\(name) sends a snapshot of entry \(point.identity.index), from byte"
                        + " \(point.offset) on")
            case .snapshotChunk:
                try intake.append(frame.body)
                receivedBytes += UInt64(frame.body.count)
                if receivedBytes >= Self.buildAheadBytes { intake.buildAhead(options: options) }
            case .snapshotEnd:
                var reader = ByteReader(frame.body)
                return End(term: try reader.readLittleEndian("term"))
            default: throw PeerProtocolError("unexpected \(frame.kind)")
            }
            return nil
        } catch {
            hasFailed = true
            intake.interrupt()
            if intake.isOutOfRoom { notice("the snapshot of \(name) is refused: \(error)") }
            throw PeerProtocolError("\(error)")
        }
    }

    /// The stream ended too early.
    func interrupted() {
        queue.async { [self] in
            guard !hasFailed, let intake else { return }
            intake.interrupt()
            notice("the snapshot of \(name) is cut off")
        }
    }

    /// Checks the whole and prepares a keyspace of it.
    func check(_ end: End) -> Result<(path: String, header: SnapshotHeader), ReplicaFailure> {
        use.begin()
        defer { use.end() }
        do throws(ReplicaFailure) {
            guard let intake else { throw ReplicaFailure(nil, "the snapshot has no file") }
            work.report("verifying a snapshot of \(receivedBytes >> 20) MiB")
            return .success(try intake.finish(options: options))
        } catch {
            notice("the snapshot of \(name) is refused: \(error)")
            return .failure(error)
        }
    }
}
