import Basics
import IngressRoutes
import Logging
import NIOCore
import NIOPosix

/// Collects a request's body before a backend is chosen, so that a slow client holds none of its
/// workers. The body is the file's bytes and then `tail`. Used on one event loop.
final class HeldBody {
    /// A longer body is passed on as it arrives.
    static let bytesMax: Int = 256 << 20
    private static let memoryBytesMax: Int = 64 << 10
    /// For one read of the file, and for what may wait for a write.
    private static let pieceBytes: Int = 256 << 10

    private let worker: Worker
    private let namespace: String
    /// Called after each read or write of the file.
    private let resume: () -> Void
    private var file: UploadFile?
    /// The part of the file that has not been read yet.
    private var stored: Range<Int> = 0..<0
    private var tail: ByteBuffer?
    private var loaded: Result<ByteBuffer, any Error>?
    /// Of the read or write under way; 0 without one.
    private var busyBytes: Int = 0
    /// Whether the client has sent it all.
    var isComplete: Bool = false
    /// Whether there is no room for more, so that the backend must get the rest as it arrives.
    private(set) var isFull: Bool = false
    /// Whether it is on its way to a backend.
    var isReleased: Bool = false

    init(for namespace: String, on worker: Worker, resume: @escaping () -> Void) {
        self.namespace = namespace
        self.worker = worker
        self.resume = resume
    }

    var wantsMore: Bool { !isReleased && tail?.readableBytes ?? 0 < Self.pieceBytes }
    var isEmpty: Bool { busyBytes == 0 && loaded == nil && stored.isEmpty && tail == nil }

    var heldBytes: Int {
        busyBytes + (tail?.storageCapacity ?? 0) + (loaded == nil ? 0 : Self.pieceBytes)
    }

    func append(_ bytes: ByteBuffer) {
        tail.setOrWriteImmutableBuffer(tail == nil ? bytes.compacted : bytes)
        store()
    }

    /// The next piece; nil if there is none, or none before `resume` is called.
    func next() throws -> ByteBuffer? {
        if let piece = loaded.take() { return try piece.get() }
        guard busyBytes == 0 else { return nil }
        guard let file, !stored.isEmpty else { return tail.take() }
        let (count, offset) = (min(stored.count, Self.pieceBytes), stored.lowerBound)
        busyBytes = count
        worker.noteIntake(count)
        NIOThreadPool.singleton.runIfActive(eventLoop: worker.loop) {
            try file.read(upTo: count, at: offset)
        }.assumeIsolated().whenComplete { [self] result in
            stored.removeFirst((try? result.get())?.readableBytes ?? 0)
            (loaded, busyBytes) = (result, 0)
            resume()
        }
        return nil
    }

    private func store() {
        guard !isReleased, !isFull, busyBytes == 0, let piece = tail,
            piece.readableBytes > Self.memoryBytesMax
        else { return }
        let (offset, count) = (stored.upperBound, piece.readableBytes)
        guard let space = worker.budget.uploads, offset + count <= Self.bytesMax else {
            isFull = true
            return
        }
        (tail, busyBytes) = (nil, count)
        NIOThreadPool.singleton.runIfActive(eventLoop: worker.loop) { [file, namespace] in
            let target: UploadFile = try file ?? UploadFile(in: space, for: namespace)
            try target.write(piece, at: offset)
            return target
        }.assumeIsolated().whenComplete { [self] (result: Result<UploadFile, any Error>) in
            busyBytes = 0
            switch result {
            case .success(let target):
                (file, stored) = (target, 0..<offset + count)
                store()
            case .failure(let error):
                worker.log.warning("an upload to namespace \(namespace) is not buffered: \(error)")
                let later: ByteBuffer? = tail
                (tail, isFull) = (piece, true)
                if let later { tail.setOrWriteImmutableBuffer(later) }
            }
            resume()
        }
    }
}
