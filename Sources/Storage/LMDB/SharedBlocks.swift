import Glibc

/// Gives a file blocks of its own where it shares them with a reflink copy or a snapshot.
///
/// The first change of a shared block needs a new one, even on a file system that otherwise
/// overwrites in place. On a full disk that write fails, and a store to a mapped page raises
/// SIGBUS. Writing the same bytes again makes that first change while there is room. Unlike
/// `FALLOC_FL_UNSHARE_RANGE`, it also works on Btrfs.
package enum SharedBlocks {
    /// `struct fiemap`, with room for one `struct fiemap_extent`.
    private struct Query {
        var start: UInt64
        var length: UInt64 = .max
        var flags: UInt32 = 0
        var foundCount: UInt32 = 0
        var countMax: UInt32 = 1
        var reserved: UInt32 = 0
        var extent: (start: UInt64, onDisk: UInt64, length: UInt64) = (0, 0, 0)
        var extentReserved: (UInt64, UInt64) = (0, 0)
        var extentFlags: UInt32 = 0
        var extentPadding: (UInt32, UInt32, UInt32) = (0, 0, 0)
    }

    /// `FS_IOC_FIEMAP` and `FIEMAP_EXTENT_SHARED`.
    private static let mapExtents: UInt = 0xc020_660b
    private static let sharedFlag: UInt32 = 0x2000
    private static let pieceBytes: Int = 1 << 20

    /// Nobody else may write to these files meanwhile. Their contents stay as they are.
    ///
    /// It does nothing if they would take over a quarter of the free space, so that it never fills
    /// the disk itself. After an error, the remaining blocks stay shared.
    package static func unshare(_ paths: [String]) {
        let shared: [(path: String, ranges: [Range<Int>])] = paths.compactMap { path in
            let ranges: [Range<Int>] = withFile(path, O_RDONLY, sharedRanges(of:)) ?? []
            return ranges.isEmpty ? nil : (path, ranges)
        }
        guard let first: String = shared.first?.path,
            withFile(first, O_RDONLY, { hasRoom(for: shared.flatMap(\.ranges), at: $0) }) == true
        else { return }
        for (path, ranges) in shared { _ = withFile(path, O_RDWR) { rewrite(ranges, of: $0) } }
    }

    /// Call it before LMDB opens the directory. The lock file is left to any other user.
    static func unshare(environment directory: String) {
        _ = withFile(directory + "/lock.mdb", O_RDWR) { lock in
            let ranges: [Range<Int>] = sharedRanges(of: lock)
            // Each user holds a lock on the first byte.
            if !ranges.isEmpty, lockf(lock, F_TLOCK, 1) == 0 { rewrite(ranges, of: lock) }
        }
        // Only the one writer changes the data file, and that is the caller.
        unshare([directory + "/data.mdb"])
    }

    private static func sharedRanges(of file: Int32) -> [Range<Int>] {
        var ranges: [Range<Int>] = []
        var query = Query(start: 0)
        while unsafe ioctl(file, mapExtents, &query) == 0, query.foundCount == 1 {
            let end: UInt64 = query.extent.start &+ query.extent.length
            guard end > max(query.start, query.extent.start), end <= Int.max else { break }
            if query.extentFlags & sharedFlag != 0 {
                ranges.append(Int(query.extent.start)..<Int(end))
            }
            query = Query(start: end)
        }
        return ranges
    }

    private static func hasRoom(for ranges: [Range<Int>], at file: Int32) -> Bool {
        var disk = statvfs()
        guard unsafe fstatvfs(file, &disk) == 0 else { return false }
        let neededBytes: Int = ranges.reduce(0) { $0 + $1.count }
        return UInt(neededBytes) / max(1, disk.f_frsize) <= disk.f_bavail / 4
    }

    private static func rewrite(_ ranges: [Range<Int>], of file: Int32) {
        for range in ranges {
            var piece = [UInt8](repeating: 0, count: min(range.count, pieceBytes))
            for start in stride(from: range.lowerBound, to: range.upperBound, by: pieceBytes) {
                let wanted: Int = min(piece.count, range.upperBound - start)
                let count: Int = unsafe pread(file, &piece, wanted, off_t(start))
                guard count > 0, unsafe pwrite(file, piece, count, off_t(start)) == count else {
                    return
                }
            }
        }
    }
}
