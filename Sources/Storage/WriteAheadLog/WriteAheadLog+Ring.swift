import Basics
import Glibc
public import Raft

/// The way to make appends durable without waiting: `submit`, and later `complete`. When either
/// returns false, `sync` does the rest on a thread that may block.
extension WriteAheadLog {
    /// A frame that was given to a ring, and is not known to be durable.
    struct SubmittedFrame {
        var bytes: Bytes
        var offset: UInt64
        /// As in `LogRing.State.ended`; nil while the write is in flight.
        var result: Int32?
    }

    /// With these errors the kernel turns a write down before it makes it.
    private static let refusals: [Int32] = [EINVAL, EAGAIN, EINTR, ECANCELED, EOPNOTSUPP]

    /// Whether `sync` has nothing to do.
    public var isDurable: Bool { !hasPending && durable == segments[segments.count - 1].usedBytes }

    /// Lets `submit` write to the current segment, if that is written directly. It may block.
    public func prepareForRing() {
        (file as? DiskFile)?.prepareForRing()
    }

    /// Whether appending these entries touches no file, and leaves a frame that fits a ring.
    public func appendsInMemory(_ entries: [Entry]) -> Bool {
        let recordBytes: Int = Self.recordBytes(of: entries[...])
        return pending.count + recordBytes <= min(LogRing.payloadBytesMax, options.frameBytesMax)
            && !needsRotation(for: recordBytes)
    }

    /// Starts to write what waits as one frame, if that takes nothing but one direct write. After
    /// true, the log must not be used before `complete`.
    public func submit(to ring: LogRing) -> Bool {
        let offset: UInt64 = segments[segments.count - 1].usedBytes
        let count: Int = (Sector.count(ofPayload: pending.count) + 1) * Sector.byteCount
        // The ring syncs only the bytes that it writes, so all others must be durable already.
        guard hasPending, durable == offset, isVoteWritten, ring.isUsable,
            pending.count <= LogRing.payloadBytesMax, offset + UInt64(count) <= reserved,
            let descriptor: Int32 = (file as? DiskFile)?.ringDescriptor(for: count, at: offset)
        else { return false }
        precondition(submitted == nil, "a submitted frame is not durable")
        let bytes: Bytes = terminated(sealPending(), at: offset)
        precondition(bytes.count == count, "the frame is not the one that was checked")
        let isWriting: Bool = ring.write(bytes, to: descriptor, at: offset)
        submitted = SubmittedFrame(bytes: bytes, offset: offset, result: isWriting ? nil : 0)
        return isWriting
    }

    /// Takes the result of the submitted write, and returns whether the log is durable.
    public func complete(_ result: Int32) -> Bool {
        precondition(submitted != nil && submitted?.result == nil, "no write is in flight")
        precondition(!hasPending, "the log was changed during a write")
        guard Int(result) == submitted?.bytes.count else {
            submitted?.result = result
            return false
        }
        submitted = nil
        durable = segments[segments.count - 1].usedBytes
        return true
    }

    /// Writes the frame again that the ring has left unfinished, or throws the ring's error. The
    /// bytes are the same, so a power cut cannot mix the sectors of two frames.
    func settleSubmitted() throws(LogError) {
        guard let frame: SubmittedFrame = submitted else { return }
        guard let result: Int32 = frame.result else { preconditionFailure("a write is in flight") }
        let place: String = files.place(of: segments[segments.count - 1].name)
        let code: Int32 = -result
        guard result >= 0 || Self.refusals.contains(code) || code.meansNoRoom else {
            throw failure(place, "cannot write", code, .syncFailed)
        }
        try file.write(frame.bytes, at: frame.offset)
        // The ring has one result for the write and its sync. A full disk has refused the write
        // again by now, so it may have been the sync that failed.
        if code.meansNoRoom { throw failure(place, "sync failed", code, .syncFailed) }
        submitted = nil
    }
}
