import Glibc

/// The file below a map that is written to. A page that the file does not reach, or that the disk
/// has no block for, ends the process with a bus error; here both are errors, before it comes to
/// that.
///
/// So the file is longer than what it holds: first by some megabytes that the disk has promised,
/// which stay there over a restart, then, while it is open, by a hole, which takes no disk.
///
/// A store to a page that is not in memory costs the kernel several times what it costs to bring it
/// there with its neighbours. So while the file grows fast, the next pages are written with zeros,
/// many at once. They stay together, and whoever changes one later has all of them written to the
/// disk: that is not worth it for a few.
struct FileRoom {
    private static let spareBytes = 64 << 20
    private static let promisedBytesMax = 2 << 20

    private let path: String
    private let descriptor: Int32
    /// What the disk promises beyond what there is.
    private let promisedBytesMin: Int
    private var fileBytes = 0
    /// The disk has blocks for all pages up to here.
    private var promisedBytes = 0
    /// The pages from the last one used up to here are in memory.
    private var filledBytes = 0

    // Of the transaction under way.
    private var usedBytes = 0
    private var addedBytes = 0
    /// There is room until so much has been added.
    private var coveredBytes = 0

    init(_ path: String, _ descriptor: Int32, mapBytes: Int) {
        self.path = path
        self.descriptor = descriptor
        // A small map is for a small keyspace, of which there may be many.
        promisedBytesMin = min(Self.promisedBytesMax, mapBytes >> 10)
    }

    /// What is brought into memory in one piece.
    private var fillBytes: Int { promisedBytesMin / 32 }
    private static let zeros = [UInt8](repeating: 0, count: promisedBytesMax / 32)

    /// Takes the hole away. Not within a transaction.
    mutating func trim(usedBytes: Int) throws(LMDBError) {
        self.usedBytes = usedBytes
        try resize(max(promisedBytes, usedBytes + 2 * promisedBytesMin))
    }

    /// Before the first change of a transaction.
    mutating func begin(usedBytes: Int, fillsAhead: Bool) throws(LMDBError) {
        let growth = usedBytes - self.usedBytes
        self.usedBytes = usedBytes
        addedBytes = 0
        try cover()
        // What the last one took, the next one may take.
        guard fillsAhead, growth >= fillBytes else { return }
        try fill(through: min(promisedBytes, usedBytes + growth))
    }

    /// Before an entry of so many bytes is put.
    mutating func add(_ count: Int) throws(LMDBError) {
        addedBytes += count
        if addedBytes > coveredBytes { try cover() }
    }

    private mutating func cover() throws(LMDBError) {
        coveredBytes = addedBytes + promisedBytesMin
        // A transaction copies the pages that it changes, all of them at most, and may delete
        // everything, of which it notes as much again. New pages are at least half full.
        let needed = 3 * usedBytes + 2 * coveredBytes + Self.spareBytes
        if fileBytes < needed { try resize(needed + needed / 4) }
        let promised = usedBytes + coveredBytes
        guard promisedBytes < promised else { return }
        var code = promise(through: promised + promisedBytesMin)
        // On a disk that is nearly full, what is needed now may still fit.
        if code == ENOSPC { code = promise(through: promised) }
        if code != 0 { throw LMDBError(code: code, operation: "make room in \(path)") }
    }

    /// Answers an error number, 0 if the disk has the blocks.
    private mutating func promise(through bytes: Int) -> Int32 {
        let end = bytes + fillBytes - bytes % fillBytes
        let start = max(promisedBytes, usedBytes)
        var code = EINTR
        while code == EINTR {
            code = posix_fallocate(descriptor, off_t(start), off_t(end - start))
        }
        if code == 0 { promisedBytes = end }
        return code
    }

    /// Only before the first change of a transaction: later nobody can tell which pages are used.
    private mutating func fill(through end: Int) throws(LMDBError) {
        guard filledBytes < end else { return }
        filledBytes = max(filledBytes, usedBytes)
        while filledBytes < end {
            let count = fillBytes - filledBytes % fillBytes
            let written = unsafe Self.zeros.withUnsafeBytes { zeros in
                unsafe pwrite(descriptor, zeros.baseAddress, count, off_t(filledBytes))
            }
            guard written > 0 || errno == EINTR else {
                throw LMDBError(code: errno, operation: "make room in \(path)")
            }
            filledBytes += max(0, written)
        }
    }

    private mutating func resize(_ count: Int) throws(LMDBError) {
        guard ftruncate(descriptor, off_t(count)) == 0 else {
            throw LMDBError(code: errno, operation: "set the size of \(path)")
        }
        fileBytes = count
    }
}
