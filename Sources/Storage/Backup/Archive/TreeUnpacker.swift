import Basics
import CMartlet
import Glibc
import Host

/// Writes the entries of an archive into a folder, at any depth, and never outside it.
public struct TreeUnpacker {
    /// What this host could not store of one tree.
    public struct Omissions: Sendable, Hashable {
        var count: Int = 1
        /// Why the first one was refused.
        let example: String

        public var text: String {
            "this host refused \(count) of its files or attributes, such as: \(example)"
        }

        fileprivate mutating func addOne() { count += 1 }
    }

    /// These concern one entry. Any other error, such as a full disk, ends the work.
    private static let refusals: Set<Int32> = [
        EPERM, EACCES, EMLINK, ENOENT, EINVAL, EFBIG, ENAMETOOLONG, ENOTDIR, ELOOP, EEXIST, EISDIR,
        EILSEQ, ENOTSUP, E2BIG, ERANGE,
    ]

    private let top: Descriptor
    /// If there is one, files are moved out of it, where each has the name of its `target`.
    private let pool: Descriptor?
    private var cursor: FolderCursor
    /// By depth. A directory gets its mode, time and default ACL after its contents.
    private var unfinished: [Int: ArchiveEntry] = [:]
    private var omissions: [String: Omissions] = [:]

    /// Unpacks into an empty folder, with owners if the caller is root. Blocks.
    ///
    /// - Returns: by the first name of their paths, the entries and attributes that were refused,
    ///   such as a device for a user who is not root.
    public static func unpack(
        _ entries: ArchiveEntry.Source, into folder: String
    ) throws -> [String: Omissions] {
        try unpack(entries, into: folder, pool: nil)
    }

    static func unpack(
        _ entries: ArchiveEntry.Source, into folder: String, pool: Descriptor?
    ) throws -> [String: Omissions] {
        let top = try Descriptor(folder: folder)
        var unpacker = TreeUnpacker(top: top, pool: pool, cursor: FolderCursor(top))
        while let entry: ArchiveEntry = try entries() {
            if entry.path.isEmpty { continue }
            do { try unpacker.place(entry) } catch let error as FileError {
                try unpacker.omit(entry, error)
            }
        }
        try unpacker.move(to: [])
        return unpacker.omissions
    }

    private mutating func omit(_ entry: ArchiveEntry, _ error: FileError) throws(FileError) {
        guard Self.refusals.contains(error.code) else { throw error }
        let tree = String(decoding: entry.topName, as: UTF8.self)
        if omissions[tree]?.addOne() == nil { omissions[tree] = Omissions(example: "\(error)") }
    }

    private static func names(_ path: Bytes) -> [Bytes] {
        path.split(separator: 0x2f).map { Bytes($0) }
    }

    private mutating func move(to names: ArraySlice<Bytes>) throws {
        let shared: Int = zip(names, cursor.names).prefix { $0 == $1 }.count
        while cursor.names.count > shared {
            let left: Descriptor = cursor.current
            let entry: ArchiveEntry? = unfinished.removeValue(forKey: cursor.names.count)
            try cursor.leave()
            if let entry { try finish(entry, left) }
        }
        for name in names.dropFirst(cursor.names.count) {
            guard unsafe mkdirat(cursor.current.number, name.cString, 0o700) == 0 || errno == EEXIST
            else { throw FileError("make the directory", name) }
            try cursor.enter(name)
        }
    }

    private mutating func place(_ entry: ArchiveEntry) throws {
        let names: [Bytes] = Self.names(entry.path)
        guard entry.kind != .directory else {
            try move(to: names[...])
            unfinished[names.count] = entry
            unfinished[names.count]?.path = entry.topName
            return
        }
        try move(to: names.dropLast())
        let name: Bytes = names[names.count - 1]
        switch entry.kind {
        case .file:
            do { try write(entry, as: name) } catch is BackupFile.Gap {
                // A `TarSalvage` names it. Half a file must not pass for a whole one.
                unsafe unlinkat(cursor.current.number, name.cString, 0)
            }
        case .hardLink: try link(entry, as: name)
        default: try makeSpecial(entry, as: name)
        }
    }

    private mutating func write(_ entry: ArchiveEntry, as name: Bytes) throws {
        if let pool {
            let (old, parent) = (entry.target.cString, cursor.current)
            guard unsafe renameat(pool.number, old, parent.number, name.cString) == 0 else {
                throw FileError("place", name)
            }
            return try finish(entry, try Descriptor(name, in: parent, flags: O_RDONLY))
        }
        let file = try Descriptor(name, in: cursor.current, flags: O_WRONLY | O_CREAT | O_EXCL)
        var pieces = Pieces(entry.extents)
        while var rest: ArraySlice<UInt8> = try entry.content()?[...] {
            while !rest.isEmpty, let range: Range<Int64> = pieces.next(bytesMax: rest.count) {
                try file.write(rest.prefix(range.count), at: range.lowerBound)
                rest = rest.dropFirst(range.count)
            }
        }
        try file.resize(to: entry.size)
        try finish(entry, file)
    }

    private func link(_ entry: ArchiveEntry, as name: Bytes) throws {
        var (other, way): (FolderCursor, [Bytes]) = (FolderCursor(top), Self.names(entry.target))
        let first: Bytes = way.popLast() ?? []
        for step in way { try other.enter(step) }
        let (from, to): (Descriptor, Descriptor) = (other.current, cursor.current)
        defer { withExtendedLifetime(from) {} }
        guard unsafe linkat(from.number, first.cString, to.number, name.cString, 0) == 0 else {
            throw FileError("link", name)
        }
    }

    private func makeSpecial(_ entry: ArchiveEntry, as name: Bytes) throws {
        let (parent, text): (Int32, [CChar]) = (cursor.current.number, name.cString)
        let isLink: Bool = entry.kind == .symbolicLink
        let type: mode_t =
            entry.kind == .pipe ? S_IFIFO : entry.kind == .blockDevice ? S_IFBLK : S_IFCHR
        let made: Int32 =
            isLink
            ? unsafe symlinkat(entry.target.cString, parent, text)
            : unsafe mknodat(parent, text, type | 0o600, dev_t(entry.device))
        guard made == 0 else { throw FileError("make", name) }
        let own: Int32 = AT_SYMLINK_NOFOLLOW
        guard unsafe geteuid() != 0 || fchownat(parent, text, entry.user, entry.group, own) == 0,
            unsafe isLink || fchmodat(parent, text, entry.mode, 0) == 0,
            unsafe utimensat(parent, text, Self.times(of: entry), own) == 0
        else { throw FileError("set the owner, mode and time of", name) }
    }

    /// A change of owner clears the set-id bits and capabilities, so it comes first.
    private mutating func finish(_ entry: ArchiveEntry, _ file: Descriptor) throws(FileError) {
        var mode: UInt32 = entry.mode
        if geteuid() == 0, fchown(file.number, entry.user, entry.group) != 0 {
            try omit(entry, FileError("set the owner of", file.name))
            mode &= 0o1777
        }
        for attribute in entry.attributes {
            let (name, value): ([CChar], Bytes) = (attribute.name.cString, attribute.value)
            if unsafe fsetxattr(file.number, name, value, value.count, 0) == 0 { continue }
            var error = FileError("set an attribute of", file.name)
            // ext4 has one block for the attributes of a file.
            if error.code == ENOSPC { error.code = E2BIG }
            try omit(entry, error)
        }
        guard fchmod(file.number, mode) == 0,
            unsafe futimens(file.number, Self.times(of: entry)) == 0
        else { return try omit(entry, FileError("set the mode and time of", file.name)) }
    }

    private static func times(of entry: ArchiveEntry) -> [timespec] {
        let time = timespec(
            tv_sec: Int(entry.modifiedSeconds), tv_nsec: Int(entry.modifiedNanoseconds))
        return [time, time]
    }
}
