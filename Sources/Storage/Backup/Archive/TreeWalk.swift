import Basics
import CMartlet
import Glibc
import Host

/// Visits a tree that others may be changing, parents first, at any depth. It follows no symbolic
/// link but that at the top, and leaves out sockets and what vanishes.
final class TreeWalk {
    struct Step {
        let depth: Int
        let name: Bytes
        var status: stat
        var target: Bytes = []
        var attributes: [ArchiveEntry.Attribute] = []

        var isFile: Bool { status.st_mode & S_IFMT == S_IFREG }
    }

    private let top: Descriptor
    private let name: Bytes
    private let readsAttributes: Bool
    private var cursor: FolderCursor
    /// For each level, the names that are still to visit. Nil before the first step.
    private var remaining: [[Bytes]]?
    private var hasher = Hasher()

    /// A hash of all steps so far. If two walks give the same, nothing changed between them.
    var fingerprint: Int { hasher.finalize() }

    init(folder: String, name: String, readsAttributes: Bool = true) throws(FileError) {
        self.name = Bytes(name.utf8)
        self.readsAttributes = readsAttributes
        top = try Descriptor(Bytes("\(folder)/\(name)".utf8), in: nil, flags: O_RDONLY | O_NONBLOCK)
        cursor = FolderCursor(top)
    }

    static func fingerprint(
        folder: String, name: String, progress: () throws -> Void
    ) throws -> Int {
        let walk = try TreeWalk(folder: folder, name: name, readsAttributes: false)
        while try walk.next() != nil { try progress() }
        return walk.fingerprint
    }

    func next() throws(FileError) -> Step? {
        guard let step: Step = try advance() else { return nil }
        let status: stat = step.status
        hasher.combine(step.name)
        hasher.combine(Inode(status))
        for number in [step.depth, status.st_ctim.tv_sec, status.st_ctim.tv_nsec, status.st_size] {
            hasher.combine(number)
        }
        return step
    }

    /// Opens the file of the last step, and completes the step. Nil if it is no longer a file.
    func open(_ step: inout Step) throws(FileError) -> Descriptor? {
        var file: Descriptor = top
        if step.depth > 0 {
            let flags: Int32 = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY
            do { file = try Descriptor(step.name, in: cursor.current, flags: flags) } catch {
                guard error.isReplacement else { throw error }
                return nil
            }
        }
        step.status = try file.status()
        guard step.isFile else { return nil }
        step.attributes = try file.attributes()
        return file
    }

    private func advance() throws(FileError) -> Step? {
        guard remaining != nil else {
            remaining = []
            var step = Step(depth: 0, name: name, status: try top.status())
            if step.status.st_mode & S_IFMT == S_IFDIR { try list(&step) }
            return step
        }
        while let count = remaining?.count, count > 0 {
            guard let name: Bytes = remaining?[count - 1].popLast() else {
                if count == 1 { return nil }
                try cursor.leave()
                remaining?.removeLast(count - 1 - cursor.names.count)
                continue
            }
            do { if let step = try visit(name, depth: count) { return step } } catch {
                guard error.isReplacement else { throw error }
            }
        }
        return nil
    }

    private func visit(_ name: Bytes, depth: Int) throws(FileError) -> Step? {
        let (parent, text): (Int32, [CChar]) = (cursor.current.number, name.cString)
        var status = stat()
        guard unsafe fstatat(parent, text, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
            throw FileError("stat", name)
        }
        var step = Step(depth: depth, name: name, status: status)
        switch status.st_mode & S_IFMT {
        case S_IFSOCK: return nil
        case S_IFDIR:
            try cursor.enter(name)
            // The walk is inside the directory now, and cannot skip it.
            do { try list(&step) } catch {
                guard error.isReplacement else { throw error }
                throw FileError(operation: error.operation, path: error.path, code: ESTALE)
            }
        case S_IFLNK:
            var buffer = [CChar](repeating: 0, count: 4096)
            let count: Int = unsafe readlinkat(parent, text, &buffer, 4096)
            if count < 0, errno == EINVAL { return nil }
            guard count >= 0 else { throw FileError("read the link", name) }
            step.target = buffer[..<count].map { UInt8(truncatingIfNeeded: $0) }
        default: break
        }
        return step
    }

    private func list(_ step: inout Step) throws(FileError) {
        let names: [Bytes] = try cursor.current.names()
        remaining?.append(names)
        if readsAttributes { step.attributes = try cursor.current.attributes() }
    }
}

/// Turns the steps of a walk into the entries of an archive.
struct EntryBuilder {
    private var path: Bytes = []
    /// The length of the path at each depth.
    private var lengths: [Int] = []
    private var linked: [Inode: Bytes] = [:]

    /// - Parameter file: has the content, if the step is a file.
    mutating func entry(_ step: TreeWalk.Step, file: Descriptor?) throws -> ArchiveEntry {
        lengths.removeLast(lengths.count - step.depth)
        path.removeLast(path.count - (lengths.last ?? 0))
        path += (step.depth > 0 ? [0x2f] : []) + step.name
        lengths.append(path.count)
        let status: stat = step.status
        let kind: ArchiveEntry.Kind =
            switch status.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .directory
            case S_IFLNK: .symbolicLink
            case S_IFCHR: .characterDevice
            case S_IFBLK: .blockDevice
            default: .pipe
            }
        var entry = ArchiveEntry(
            path: path, kind: kind, mode: status.st_mode & 0o7777, user: status.st_uid,
            group: status.st_gid, modifiedSeconds: Int64(status.st_mtim.tv_sec),
            modifiedNanoseconds: Int64(status.st_mtim.tv_nsec), target: step.target,
            device: UInt64(status.st_rdev), attributes: step.attributes)
        guard let file else { return entry }
        if status.st_nlink > 1 {
            if let first = linked[Inode(status)] {
                (entry.kind, entry.target, entry.attributes) = (.hardLink, first, [])
                return entry
            }
            linked[Inode(status)] = path
        }
        entry.size = Int64(status.st_size)
        entry.extents = try file.extents(within: entry.size)
        var pieces = Pieces(entry.extents)
        entry.content = { try pieces.read(from: file) }
        return entry
    }
}

/// Cuts extents into ranges that fit a buffer.
struct Pieces {
    static let bytesMax: Int = 256 << 10

    private var extents: [Range<Int64>]

    init(_ extents: [Range<Int64>]) { self.extents = extents.filter { !$0.isEmpty }.reversed() }

    mutating func read(from file: Descriptor) throws(FileError) -> Bytes? {
        guard let range: Range<Int64> = next() else { return nil }
        var piece = Bytes(zeros: range.count)
        try file.read(range.count, at: range.lowerBound, into: &piece)
        return piece
    }

    mutating func next(bytesMax: Int = Pieces.bytesMax) -> Range<Int64>? {
        guard let extent: Range<Int64> = extents.popLast() else { return nil }
        let end: Int64 = extent.lowerBound + Int64(min(extent.count, bytesMax))
        if end < extent.upperBound { extents.append(end..<extent.upperBound) }
        return extent.lowerBound..<end
    }
}
