import Basics
import Glibc
import Host

/// The lines of standard input as bytes, since keys and values need not be UTF-8.
struct InputLines {
    private static let chunkBytes: Int = 1 << 16
    /// No request can hold the value of a longer line, even if that is in base64.
    private static let lineBytesMax: Int = Limits.entryBytesMax

    /// The number of the line that `next` has returned last.
    private(set) var number: Int = 0
    private var chunk: Bytes = Bytes(repeating: 0, count: chunkBytes)
    private var unread: Range<Int> = 0..<0
    private var hasEnded: Bool = false

    /// Returns a line without its LF or CRLF as soon as it is complete, and nil at the end.
    mutating func next() throws(HostError) -> Bytes? {
        var line: Bytes = []
        while try fill() {
            let newline: Int? = firstNewline()
            line += chunk[unread.lowerBound..<(newline ?? unread.upperBound)]
            unread = (newline.map { $0 + 1 } ?? unread.upperBound)..<unread.upperBound
            guard line.count <= Self.lineBytesMax else {
                throw HostError("it is longer than \(Self.lineBytesMax >> 20) MiB")
            }
            guard newline != nil else { continue }
            if line.last == UInt8(ascii: "\r") { line.removeLast() }
            number += 1
            return line
        }
        guard !line.isEmpty else { return nil }
        number += 1
        return line
    }

    private func firstNewline() -> Int? {
        unsafe chunk.withUnsafeBytes { bytes -> Int? in
            guard let start = bytes.baseAddress,
                let found = unsafe memchr(start + unread.lowerBound, 0x0a, unread.count)
            else { return nil }
            return unsafe start.distance(to: UnsafeRawPointer(found))
        }
    }

    /// Reads more if nothing is left. Returns false at the end of the input.
    private mutating func fill() throws(HostError) -> Bool {
        while unread.isEmpty, !hasEnded {
            let count: Int = unsafe read(STDIN_FILENO, &chunk, Self.chunkBytes)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw Files.failure("cannot read", "standard input") }
            (unread, hasEnded) = (0..<count, count == 0)
        }
        return !unread.isEmpty
    }
}
