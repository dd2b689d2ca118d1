import struct NIOCore.ByteBuffer
import struct NIOCore.ByteBufferAllocator

/// Assembles a head in temporary memory, because each write to a `ByteBuffer` costs far more than
/// the copy of a short piece. Writes are bounds-checked. Valid only inside `HeadWriter.rewriting`.
@safe struct HeadWriter {
    /// Covers the names and numbers that the proxy adds to a head.
    private static let ownBytesMax: Int = 256

    private let memory: UnsafeMutableRawBufferPointer
    private(set) var count: Int = 0

    /// Gives `body` room for a new form of `head`, and for `extraBytes` that come from elsewhere.
    ///
    /// One byte of a head becomes at most three: a host is written twice, a bare LF becomes CRLF,
    /// and invalid UTF-8 in `Upgrade` becomes U+FFFD.
    @inline(__always)
    static func rewriting<Value>(
        _ head: ByteWindow, extraBytes: Int = 0, _ body: (inout HeadWriter) throws -> Value
    ) rethrows -> Value {
        let capacity: Int = 3 * head.count + extraBytes + ownBytesMax
        return try unsafe withUnsafeTemporaryAllocation(byteCount: capacity, alignment: 1) {
            var writer = unsafe HeadWriter(memory: $0)
            return try body(&writer)
        }
    }

    /// A copy of all that is written.
    var text: ByteBuffer { copy(from: 0) }

    mutating func write(_ window: ByteWindow) { unsafe append(window.memory) }

    @inline(__always)
    mutating func write(_ text: StaticString) {
        unsafe append(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    mutating func write(_ buffer: ByteBuffer) { buffer.withWindow { write($0) } }

    /// The length must not be negative.
    mutating func writeContentLength(_ length: Int) {
        write("Content-Length: ")
        var digits: Int = 1
        var rest: Int = length
        while rest >= 10 { (digits, rest) = (digits + 1, rest / 10) }
        precondition(digits <= room)
        rest = length
        for position in (count..<count + digits).reversed() {
            unsafe memory[position] = UInt8(ascii: "0") + UInt8(rest % 10)
            rest /= 10
        }
        count += digits
        write("\r\n")
    }

    /// Removes and returns what follows the first `start` bytes.
    mutating func take(from start: Int) -> ByteBuffer {
        defer { count = start }
        return copy(from: start)
    }

    private var room: Int { unsafe memory.count - count }

    private func copy(from start: Int) -> ByteBuffer {
        precondition(start >= 0 && start <= count)
        var buffer = ByteBufferAllocator().buffer(capacity: count - start)
        unsafe buffer.writeBytes(UnsafeRawBufferPointer(rebasing: memory[start..<count]))
        return buffer
    }

    @inline(__always)
    private mutating func append(_ bytes: UnsafeRawBufferPointer) {
        let added: Int = bytes.count
        precondition(added <= room)
        guard let source = bytes.baseAddress, let start = unsafe memory.baseAddress else {
            return
        }
        unsafe (start + count).copyMemory(from: source, byteCount: added)
        count += added
    }
}
