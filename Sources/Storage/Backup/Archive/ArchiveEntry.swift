public import Basics

/// A file, directory or link in an archive. Names are bytes, because they need not be UTF-8.
public struct ArchiveEntry {
    /// By their type flags in a tar header.
    enum Kind: UInt8 {
        case file = 0x30
        case hardLink, symbolicLink, characterDevice, blockDevice, directory, pipe
    }

    struct Attribute {
        var name: Bytes
        var value: Bytes
    }

    /// Gives entries one after another, and nil at the end.
    public typealias Source = () throws -> ArchiveEntry?

    /// Plain names between slashes; empty for the archive's own folder.
    var path: Bytes
    var kind: Kind
    var mode: UInt32 = 0
    var user: UInt32 = 0
    var group: UInt32 = 0
    var modifiedSeconds: Int64 = 0
    var modifiedNanoseconds: Int64 = 0
    /// The text of a symbolic link, or the `path` that a hard link shares.
    var target: Bytes = []
    var device: UInt64 = 0
    var attributes: [Attribute] = []
    var size: Int64 = 0
    /// The parts of a file that are no holes, in ascending order.
    var extents: [Range<Int64>] = []
    /// Gives the bytes of the extents, until the next entry is asked for.
    var content: BackupFile.Source = { nil }

    /// The first name of the path.
    public var topName: Bytes { Bytes(path.prefix { $0 != 0x2f }) }

    /// The same entry in a tree of another name.
    package func renamed(top name: String) -> ArchiveEntry {
        var entry = self
        if !path.isEmpty { entry.path = Bytes(name.utf8) + path.drop { $0 != 0x2f } }
        if kind == .hardLink { entry.target = Bytes(name.utf8) + target.drop { $0 != 0x2f } }
        return entry
    }
}
