import Basics
import CRing

/// Writes one frame at a time through io_uring, so that the caller does not wait for the disk. Only
/// the thread that made it may use it.
@safe public final class LogRing {
    public enum State: Equatable, Sendable {
        case writing
        /// The number of bytes that are written and durable, or a negated error number.
        case ended(Int32)
        /// The kernel refused to tell. Ask again later, because `notifier` may stay silent.
        case unknown
    }

    /// Framing more than this would keep an event loop from its sockets for too long.
    static let payloadBytesMax: Int = 256 << 10
    private static let bufferBytes: Int =
        (Sector.count(ofPayload: payloadBytesMax) + 1) * Sector.byteCount

    private let ring: OpaquePointer
    /// The disk reads from here until the write has ended.
    private let buffer: UnsafeMutableRawBufferPointer
    private let owner = OwningThread()
    private var bytesInFlight: Int?
    /// False once a write was refused, or has ended short or with an error.
    public private(set) var isUsable: Bool = true

    /// Fails if the kernel or a seccomp profile refuses io_uring.
    public init?() {
        guard let ring: OpaquePointer = unsafe martlet_ring_open() else { return nil }
        unsafe self.ring = ring
        unsafe buffer = .allocate(byteCount: Self.bufferBytes, alignment: Int(DiskFile.pageBytes))
        owner.assertCurrent()
    }

    deinit {
        precondition(bytesInFlight == nil, "the disk may still read the ring's buffer")
        unsafe martlet_ring_close(ring)
        unsafe buffer.deallocate()
    }

    /// An eventfd that becomes readable when `poll` may have news. The ring closes it.
    public var notifier: Int32 { unsafe martlet_ring_notifier(ring) }

    public var isWriting: Bool { bytesInFlight != nil }

    /// Starts a write that ends when its bytes are durable. After false, nothing is written.
    func write(_ bytes: Bytes, to descriptor: Int32, at offset: UInt64) -> Bool {
        owner.assertCurrent()
        precondition(isUsable && !isWriting, "the ring takes one write at a time")
        precondition(bytes.count <= Self.bufferBytes, "the frame does not fit the ring's buffer")
        unsafe bytes.withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
        isUsable = unsafe martlet_ring_write(
            ring, descriptor, buffer.baseAddress, UInt32(bytes.count), offset,
            !Mutant.isOn(.logUnsynced))
        if isUsable { bytesInFlight = bytes.count }
        return isUsable
    }

    /// Reports on the write in flight, without waiting.
    public func poll() -> State {
        owner.assertCurrent()
        precondition(isWriting, "no write is in flight")
        var result: Int32 = 0
        switch unsafe martlet_ring_poll(ring, &result) {
        case MARTLET_RING_ENDED:
            isUsable = Int(result) == bytesInFlight
            bytesInFlight = nil
            return .ended(result)
        case MARTLET_RING_WRITING: return .writing
        default: return .unknown
        }
    }
}
