import Basics
import CBatchIO
import Glibc
import NIOCore

/// The requests that wait at a UDP socket, and their replies. One system call reads them and one
/// sends them, because NIO's work for each datagram costs more than a cached answer does.
///
/// A reply takes the slot of its own request or of an earlier one, so answer the requests in order.
@safe final class DatagramBatch {
    private static let countMax: Int = Int(MARTLET_DATAGRAMS_MAX)
    private static let slotBytes: Int = max(requestBytesMax, Resolver.udpBytes.upperBound)

    private let memory: UnsafeMutablePointer<UInt8>
    private let slots: UnsafeMutablePointer<martlet_datagram>
    private(set) var requestCount: Int = 0
    private var replyCount: Int = 0

    init() {
        unsafe memory = .allocate(capacity: Self.countMax * Self.slotBytes)
        unsafe slots = .allocate(capacity: Self.countMax)
        unsafe slots.initialize(repeating: martlet_datagram(), count: Self.countMax)
        for index in 0..<Self.countMax {
            unsafe slots[index].bytes = memory + index * Self.slotBytes
        }
    }

    deinit {
        unsafe slots.deallocate()
        unsafe memory.deallocate()
    }

    /// Starts over with the request that NIO has read, and adds those that wait behind it.
    func receive(after first: AddressedEnvelope<ByteBuffer>, from socket: CInt) {
        unsafe first.remoteAddress.withSockAddr { address, count in
            unsafe withUnsafeMutableBytes(of: &slots[0].peer) {
                unsafe $0.copyMemory(
                    from: UnsafeRawBufferPointer(start: address, count: min(count, $0.count)))
            }
        }
        unsafe first.data.withUnsafeReadableBytes { unsafe fill(0, with: $0) }
        replyCount = 0
        requestCount =
            unsafe 1
            + martlet_datagrams_receive(socket, slots + 1, Self.countMax - 1, requestBytesMax)
    }

    func request(_ index: Int) -> Bytes { unsafe Bytes(contents(index)) }

    func client(_ index: Int) -> SocketAddress {
        precondition(index >= 0 && index < requestCount)
        return unsafe withUnsafeBytes(of: slots[index].peer) { peer in
            unsafe peer.load(as: sa_family_t.self) == AF_INET
                ? SocketAddress(peer.load(as: sockaddr_in.self))
                : SocketAddress(peer.load(as: sockaddr_in6.self))
        }
    }

    /// Nil for a client that uses IPv6. It costs far less than `client`.
    func clientIPv4(_ index: Int) -> IPAddress? {
        precondition(index >= 0 && index < requestCount)
        return unsafe withUnsafeBytes(of: slots[index].peer) { peer in
            guard unsafe peer.load(as: sa_family_t.self) == AF_INET else { return nil }
            // The address follows the family and the port.
            let word: UInt32 = unsafe peer.load(fromByteOffset: 4, as: UInt32.self)
            return IPAddress(v4: UInt32(bigEndian: word))
        }
    }

    func answer(_ index: Int, with reply: Bytes) {
        precondition(replyCount <= index && index < requestCount)
        unsafe slots[replyCount].peer = slots[index].peer
        unsafe reply.withUnsafeBytes { unsafe fill(replyCount, with: $0) }
        replyCount += 1
    }

    /// Returns the replies that the socket does not take at once, from the first error on.
    func sendReplies(to socket: CInt) -> [AddressedEnvelope<ByteBuffer>] {
        guard replyCount > 0 else { return [] }
        let sent: Int = unsafe martlet_datagrams_send(socket, slots, replyCount)
        return (sent..<replyCount).map {
            AddressedEnvelope(
                remoteAddress: client($0), data: unsafe ByteBuffer(bytes: contents($0)))
        }
    }

    private func contents(_ index: Int) -> UnsafeBufferPointer<UInt8> {
        precondition(index >= 0 && index < requestCount)
        return unsafe UnsafeBufferPointer(start: slots[index].bytes, count: slots[index].count)
    }

    private func fill(_ index: Int, with bytes: UnsafeRawBufferPointer) {
        precondition(bytes.count <= Self.slotBytes)
        unsafe UnsafeMutableRawBufferPointer(start: slots[index].bytes, count: Self.slotBytes)
            .copyMemory(from: bytes)
        unsafe slots[index].count = bytes.count
    }
}
