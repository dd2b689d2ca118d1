import Glibc
import Host

/// Tells the processes of a host how much each piece of work is writing to one file system.
///
/// An entry is a shared byte-range lock on the data directory, whose length is the amount. So it
/// needs no space on a full disk, and the kernel removes it when its process dies. The offset is
/// 16 bits for the file system, one for the column, 19 random ones for the entry, and 26 zeros.
final class DiskLedger: Sendable {
    enum Column: Int64 {
        /// Bytes that are about to be written.
        case promised = 0
        /// Bytes that go if the work is given up, including the promised ones.
        case held = 1
    }

    /// F_OFD_GETLK and F_OFD_SETLK: these locks belong to a descriptor, not to its process.
    private static let getLock: Int32 = 36
    private static let setLock: Int32 = 37
    private static let unitBytes: UInt64 = 256 << 10
    private static let entrySpan: Int64 = 1 << 26
    private static let columnSpan: Int64 = 1 << 45

    private let host: String
    private let descriptor: Int32
    private let base: Int64
    private let entry: Int64 = .random(in: 0..<1 << 19)

    init(host: String, folder: String) throws(FileError) {
        guard let device = try HostDisks.device(of: folder) else {
            throw FileError(operation: "stat", path: folder, code: ENOENT)
        }
        let descriptor: Int32 = unsafe open(host, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: host, code: errno) }
        self.host = host
        self.descriptor = descriptor
        base = Int64((device &* 0x9e37_79b9_7f4a_7c15) >> 48) << 46
    }

    deinit {
        // A child process shares the descriptor until it executes its program.
        try? record(0, as: .promised)
        try? record(0, as: .held)
        close(descriptor)
    }

    /// Sets this entry's amount, rounded up.
    func record(_ bytes: UInt64, as column: Column) throws(FileError) {
        let whole: UInt64 = bytes / Self.unitBytes + (bytes % Self.unitBytes == 0 ? 0 : 1)
        let units: Int64 = min(Int64(whole), Self.entrySpan - 1)
        let start: Int64 = base + column.rawValue * Self.columnSpan + entry * Self.entrySpan
        if units > 0 { _ = try control(Self.setLock, F_RDLCK, start..<start + units) }
        _ = try control(Self.setLock, F_UNLCK, start + units..<start + Self.entrySpan)
    }

    /// The bytes of all other entries, in this process and in others.
    func sumOfOthers(_ column: Column) throws(FileError) -> UInt64 {
        let start: Int64 = base + column.rawValue * Self.columnSpan
        var unsearched: [Range<Int64>] = [start..<start + Self.columnSpan]
        var units: UInt64 = 0
        // Each question yields any one of the locks in its range.
        while let range = unsearched.popLast() {
            guard !range.isEmpty else { continue }
            let found: flock = try control(Self.getLock, F_WRLCK, range)
            // A lock without an end is another program's.
            guard Int32(found.l_type) != F_UNLCK, found.l_len > 0 else { continue }
            let first = Int64(found.l_start)
            let end: Int64 = first + min(Int64(found.l_len), range.upperBound - first)
            let part: Range<Int64> = (first..<end).clamped(to: range)
            units += UInt64(part.count)
            unsearched += [range.lowerBound..<part.lowerBound, part.upperBound..<range.upperBound]
        }
        return units * Self.unitBytes
    }

    private func control(
        _ command: Int32, _ type: Int32, _ range: Range<Int64>
    ) throws(FileError) -> flock {
        var lock = flock(
            l_type: Int16(type), l_whence: Int16(SEEK_SET), l_start: off_t(range.lowerBound),
            l_len: off_t(range.count), l_pid: 0)
        guard unsafe fcntl(descriptor, command, &lock) == 0 else {
            throw FileError(operation: "lock", path: host, code: errno)
        }
        return lock
    }
}
