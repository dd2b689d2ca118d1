import Basics
import CMartlet
import Glibc

/// What can be learnt about a tree without reading its files. All calls block.
package struct TreeSurvey {
    private let folder: String
    private let name: String

    /// The tree is the entry `name` of the folder.
    package init(folder: String, name: String) { (self.folder, self.name) = (folder, name) }

    /// A number that changes with the tree's names, sizes and timestamps.
    package func fingerprint() throws -> Int {
        try TreeWalk.fingerprint(folder: folder, name: name) {}
    }

    /// Whether all timestamps are more than so many seconds old.
    package func hasRested(seconds: Int64) throws -> Bool {
        let (walk, now) = (try walk(), WallTime.now())
        while let step = try walk.next() {
            if step.status.st_ctim.tv_sec >= now.seconds - seconds { return false }
        }
        return true
    }

    /// Makes every later write change the fingerprint, which a store to a mapped page that is
    /// already dirty would not. False if the file system cannot do that.
    package func exposeMappedWrites() throws -> Bool {
        let walk = try walk()
        while var step = try walk.next() {
            guard step.isFile, let file = try walk.open(&step) else { continue }
            defer { withExtendedLifetime(file) {} }
            if !martlet_expose_mapped_writes(file.number) { return false }
        }
        return true
    }

    /// The device and the inode of each file that has one of these inode numbers.
    package func files(numbered inodes: Set<UInt64>) throws -> Set<[UInt64]> {
        let walk = try walk()
        var found: Set<[UInt64]> = []
        while let step = try walk.next() {
            let inode = UInt64(step.status.st_ino)
            if inodes.contains(inode) { found.insert([UInt64(step.status.st_dev), inode]) }
        }
        return found
    }

    /// The size of the files, without holes and without space that is only preallocated.
    package func writtenBytes() throws -> UInt64 {
        let walk = try walk()
        var (bytes, linked): (UInt64, Set<Inode>) = (0, [])
        while var step = try walk.next() {
            guard step.isFile, let file = try walk.open(&step),
                step.status.st_nlink == 1 || linked.insert(Inode(step.status)).inserted
            else { continue }
            let data = try file.extents(within: Int64(step.status.st_size)).map(\.count)
            bytes = bytes.saturatingAdd(min(UInt64(data.reduce(0, +)), file.writtenBytes() ?? .max))
        }
        return bytes
    }

    private func walk() throws -> TreeWalk {
        try TreeWalk(folder: folder, name: name, readsAttributes: false)
    }
}

extension Descriptor {
    /// Asks with FIEMAP, because `SEEK_DATA` reports preallocated space as data once it has been
    /// read. Nil if the file system does not tell.
    fileprivate func writtenBytes() -> UInt64? {
        let (request, syncFlag, unwrittenFlag): (UInt, UInt64, UInt64) = (0xc020_660b, 1, 0x800)
        // `struct fiemap` and `struct fiemap_extent`, as little-endian words of eight bytes.
        let (headWords, extentWords, extentsMax): (Int, Int, Int) = (4, 7, 32)
        var (offset, bytes): (UInt64, UInt64) = (0, 0)
        while true {
            var words: [UInt64] = [offset, .max - offset, offset == 0 ? syncFlag : 0]
            words += [UInt64(extentsMax)] + repeatElement(0, count: extentWords * extentsMax)
            guard unsafe ioctl(number, request, &words) == 0 else { return nil }
            let count = min(extentsMax, Int(words[2] >> 32))
            for start in (0..<count).map({ headWords + $0 * extentWords }) {
                let (length, flags) = (words[start + 2], words[start + 5])
                if flags & unwrittenFlag == 0 { bytes = bytes.saturatingAdd(length) }
                offset = words[start].saturatingAdd(length)
            }
            if count < extentsMax { return bytes }
        }
    }
}
