import Basics
import Glibc

/// A file of the log. It is written past the page cache, unless the file system or the size of the
/// disk's sectors forbids that.
final class DiskFile: LogFile {
    /// Nobody reads what was written as long as the replica runs, but the scrubber, who should see
    /// the disk: in a small control group these pages would press out the keyspace's. Let go of in
    /// pieces, each a system call.
    private static let cachedBytesMax: UInt64 = 1 << 20

    /// Zeros are written ahead in pieces of this size. Where the disk has blocks that were never
    /// written, or pages that are not in memory, a small write costs its sync a change of the file
    /// system's own records, or waits until the page is read.
    private static let zerosBytes: UInt64 = 256 << 10
    static let pageBytes: UInt64 = 4096
    /// Glibc names `O_DIRECT` only for programs that ask for GNU's extensions.
    private static let directFlag: Int32 = __O_DIRECT

    private var descriptor: Int32
    private let path: String
    /// Nothing of use was written here, except by a ring, which only appends.
    private var blank: Range<UInt64> = 0..<0
    /// Written since pages were let go of last.
    private var cached: Range<UInt64> = 0..<0

    /// False once a direct write has been refused.
    private var mayWriteDirectly: Bool
    private var isDirect: Bool = false
    /// An earlier use has written its blocks, so only the page cache gains from zeros.
    private var isSpare: Bool = false
    /// Holds the lock that `awaitRingWrites` waits for.
    private var isLocked: Bool = false

    init(descriptor: Int32, path: String, writesDirectly: Bool) {
        mayWriteDirectly = writesDirectly
        self.descriptor = descriptor
        self.path = path
    }

    deinit {
        close()
    }

    func close() {
        if descriptor >= 0 { Glibc.close(descriptor) }
        descriptor = -1
    }

    func size() throws(LogError) -> UInt64 {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else {
            throw failure(path, "cannot read the size", errno)
        }
        return UInt64(status.st_size)
    }

    func read(at offset: UInt64, count: Int) throws(LogError) -> Bytes {
        setDirect(false)
        var failed: Int32 = 0
        let bytes = unsafe Bytes(unsafeUninitializedCapacity: count) { buffer, filled in
            filled = 0
            while filled < count, let base = buffer.baseAddress {
                let got = unsafe pread(
                    descriptor, base + filled, count - filled, off_t(offset) + off_t(filled))
                if got < 0 && errno == EINTR { continue }
                if got < 0 { failed = errno }
                if got <= 0 { break }
                filled += got
            }
        }
        guard failed == 0 else { throw failure(path, "cannot read", failed) }
        return bytes
    }

    func write(_ bytes: Bytes, at offset: UInt64) throws(LogError) {
        try put(bytes, at: offset)
        let end = offset + UInt64(bytes.count)
        if !isDirect {
            let first = cached.isEmpty ? offset : min(cached.lowerBound, offset)
            cached = first..<max(cached.upperBound, end)
        }
        guard needsZeros(behind: bytes.count, at: offset) else {
            if blank.contains(end) { blank = end..<blank.upperBound }
            return
        }
        let next = min(blank.upperBound, (end / Self.zerosBytes + 1) * Self.zerosBytes)
        // Linux keeps pages together that one call wrote, and charges the process for all of them
        // whenever one is changed.
        let isByPage: Bool = !isDirect && UInt64(bytes.count) < Self.pageBytes
        let step: UInt64 = isByPage ? Self.pageBytes : Self.zerosBytes
        var start: UInt64 = end
        while start < next {
            let stop: UInt64 = min(next, (start / step + 1) * step)
            try put(Bytes(repeating: 0, count: Int(stop - start)), at: start)
            start = stop
        }
        blank = next..<blank.upperBound
    }

    private func needsZeros(behind count: Int, at offset: UInt64) -> Bool {
        let end: UInt64 = offset + UInt64(count)
        // A large write is likely to be followed by another, which reaches past the zeros anyway.
        return end > blank.lowerBound && end < blank.upperBound
            && UInt64(count) < Self.zerosBytes / 2 && !(isDirect && isSpare)
    }

    /// A ring's write can outlive a killed process, and would then overwrite what the next one has
    /// acknowledged. The write keeps the file open until it ends, and with it this lock.
    func prepareForRing() {
        if isDirect, !isLocked { isLocked = flock(descriptor, LOCK_SH | LOCK_NB) == 0 }
    }

    /// Waits for the writes that an earlier process has left in a ring. Where locks are refused,
    /// no ring was used.
    func awaitRingWrites() {
        while flock(descriptor, LOCK_EX) != 0 {
            guard errno == EINTR else { return }
        }
        flock(descriptor, LOCK_UN)
    }

    /// Returns nil if `write` would do more for these bytes than one direct write.
    func ringDescriptor(for count: Int, at offset: UInt64) -> Int32? {
        isDirect && isLocked && !needsZeros(behind: count, at: offset) ? descriptor : nil
    }

    private func setDirect(_ wanted: Bool) {
        guard wanted != isDirect else { return }
        if fcntl(descriptor, F_SETFL, wanted ? Self.directFlag : 0) == 0 {
            isDirect = wanted
        } else {
            mayWriteDirectly = false
        }
    }

    /// Returns the error number, or 0.
    private func put(_ raw: UnsafeRawBufferPointer, at offset: UInt64) -> Int32 {
        var done = 0
        while done < raw.count, let base = raw.baseAddress {
            let put = unsafe pwrite(
                descriptor, base + done, raw.count - done, off_t(offset) + off_t(done))
            if put < 0 && errno == EINTR { continue }
            guard put > 0 else { return put == 0 ? EIO : errno }
            done += put
        }
        return 0
    }

    /// The disk reads the bytes from the process's memory, which must be aligned for that.
    private func putDirectly(_ bytes: Bytes, at offset: UInt64) -> Int32 {
        let aligned: UnsafeMutableRawBufferPointer = .allocate(
            byteCount: bytes.count, alignment: Int(Self.pageBytes))
        defer { unsafe aligned.deallocate() }
        unsafe bytes.withUnsafeBytes { unsafe aligned.copyMemory(from: $0) }
        return unsafe put(UnsafeRawBufferPointer(aligned), at: offset)
    }

    private func put(_ bytes: Bytes, at offset: UInt64) throws(LogError) {
        setDirect(mayWriteDirectly)
        // A direct write that does not fit the disk's sectors is refused with the same number.
        var failed: Int32 = isDirect ? putDirectly(bytes, at: offset) : EINVAL
        if failed == EINVAL {
            mayWriteDirectly = false
            setDirect(false)
            failed = unsafe bytes.withUnsafeBytes { unsafe put($0, at: offset) }
        }
        guard failed == 0 else {
            throw failure(path, "cannot write", failed, failed.meansNoRoom ? .full : .syncFailed)
        }
    }

    func reserve(_ size: UInt64) throws(LogError) {
        let now = try self.size()
        guard size > now else { return }
        let needsNoZeros: Bool = isDirect && isSpare
        // Where the file system cannot reserve, the C library writes single bytes.
        setDirect(false)
        var code = posix_fallocate(descriptor, off_t(now), off_t(size - now))
        while code == EINTR { code = posix_fallocate(descriptor, off_t(now), off_t(size - now)) }
        guard code == 0 else { throw failure(path, "cannot reserve space", code) }
        blank = (blank.isEmpty || needsNoZeros ? now : blank.lowerBound)..<size
        isSpare = false
    }

    func reuse() throws(LogError) {
        try reuse(from: 0)
        isSpare = true
    }

    func reuse(from offset: UInt64) throws(LogError) {
        blank = offset..<max(offset, try size())
    }

    func truncate(_ size: UInt64) throws(LogError) {
        while ftruncate(descriptor, off_t(size)) != 0 {
            guard errno == EINTR else { throw failure(path, "cannot change the size", errno) }
        }
    }

    func sync() throws(LogError) {
        // Not retried, not even after EINTR, and no full disk either: the kernel may have dropped
        // the failed pages.
        guard fdatasync(descriptor) == 0 else {
            throw failure(path, "sync failed", errno, .syncFailed)
        }
        guard cached.upperBound - cached.lowerBound >= Self.cachedBytesMax else { return }
        // What the kernel makes of it changes no result.
        _ = posix_fadvise(
            descriptor, off_t(cached.lowerBound), off_t(cached.upperBound - cached.lowerBound),
            POSIX_FADV_DONTNEED)
        cached = 0..<0
    }
}
