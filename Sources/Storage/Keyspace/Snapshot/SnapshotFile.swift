public import Basics
public import Disks
import Glibc
import Host

/// Snapshots as files. `docs/internals/formats/snapshot.md` has the bytes.
public enum SnapshotFile {
    /// Writes the stream to a temporary file beside `path`, syncs it and moves it into place.
    ///
    /// - Parameter room: is asked before each write.
    @discardableResult
    public static func save(
        _ stream: SnapshotStream, to path: String, room: DiskClaim? = nil,
        written: ChunkedFile.Progress = { _ in }
    ) throws(KeyspaceError) -> SnapshotHeader {
        try ChunkedFile.save(path, room: room, written: written) { () throws(KeyspaceError) in
            try stream.next()
        }
        return stream.header
    }

    /// Reads the header alone; everything else is unchecked.
    public static func header(_ path: String) throws(KeyspaceError) -> SnapshotHeader {
        try SnapshotReader(path).header
    }

    /// What tells one snapshot from another, read from the header alone: two files that agree in
    /// it have the same bytes as far as both go.
    public struct Identity: Sendable, Hashable {
        public var index: UInt64
        public var headerChecksum: UInt32

        public init(index: UInt64, headerChecksum: UInt32) {
            self.index = index
            self.headerChecksum = headerChecksum
        }
    }

    public static func identity(_ path: String) throws(KeyspaceError) -> Identity {
        let reader = try SnapshotReader(path)
        return Identity(
            index: reader.header.index, headerChecksum: reader.chunks.headerChecksum)
    }

    /// Reads the whole file and checks every chunk, the length and the hash over everything.
    @discardableResult
    public static func verify(_ path: String) throws(KeyspaceError) -> SnapshotHeader {
        let reader = try SnapshotReader(path)
        while try reader.next() != nil {}
        return reader.header
    }

    /// Finds what a disk does to a file, at the speed of reading it: `verify` without unpacking.
    public static func verifyChecksums(_ path: String) throws(KeyspaceError) -> SnapshotHeader {
        let reader = try SnapshotReader(path)
        try reader.chunks.skim()
        return reader.header
    }

    /// What `martlet store snapshot status` says of a file that is in order.
    public struct Status: Sendable {
        public var header: SnapshotHeader
        /// Over everything before the trailer.
        public var hash: UInt64
        /// Record chunks and leases.
        public var entries: UInt64
        public var bytes: UInt64
    }

    /// Reads the whole file and checks everything.
    public static func status(_ path: String) throws(KeyspaceError) -> Status {
        let reader = try SnapshotReader(path)
        while try reader.next() != nil {}
        return Status(
            header: reader.header, hash: reader.chunks.hashValue,
            entries: reader.chunks.entries, bytes: reader.chunks.offset)
    }

    /// Makes `directory` a keyspace with the file's content, synced and marked. The file is
    /// read once and checked on the way; when it is refused, `directory` is as it was.
    ///
    /// Unless `isSynced` it has no `KeyspaceMark`: for whoever can make it once more.
    ///
    /// `directory` is absent or empty before, unless `replacing`, which takes the place of a
    /// keyspace that is not open. Blobs but `membership` and `auth` are not restored; `membership`
    /// replaces the one of the snapshot, for a new cluster. `options` are those that it will be
    /// opened with. `room` is asked before each write.
    @discardableResult
    public static func restore(
        _ path: String, into directory: String, replacing: Bool = false,
        membership: Bytes? = nil, options: Keyspace.Options = Keyspace.Options(),
        isSynced: Bool = true, room: DiskClaim? = nil
    ) throws(KeyspaceError) -> SnapshotHeader {
        try restore(
            reading: SnapshotReader(path), into: directory, replacing: replacing,
            membership: membership, options: options, isSynced: isSynced, room: room)
    }

    static func restore(
        reading reader: SnapshotReader, into directory: String, replacing: Bool = false,
        membership: Bytes? = nil, options: Keyspace.Options, isSynced: Bool = true,
        room: DiskClaim?
    ) throws(KeyspaceError) -> SnapshotHeader {
        if !replacing, Files.exists(directory) { try Files.makeEmptyDirectory(directory) }
        let temporary = directory + ".new"
        try Files.removeKeyspace(temporary)
        try Files.makeEmptyDirectory(temporary)
        do throws(KeyspaceError) {
            try SnapshotLoader.load(
                reader, into: temporary, membership: membership ?? reader.header.membership,
                options: options, isSynced: isSynced, room: room)
            if isSynced { try KeyspaceMark.running.write(directory: temporary) }
        } catch {
            try? Files.removeKeyspace(temporary)
            throw error
        }
        if replacing { try Files.removeKeyspace(directory) }
        guard unsafe rmdir(directory) == 0 || errno == ENOENT else {
            throw Files.failure("replace", directory)
        }
        try Files.moveIntoPlace(temporary, to: directory)
        return reader.header
    }
}

extension Keyspace {
    /// The names of a keyspace's own files in a directory, sorted. Anything else is the user's.
    package static func fileNames(in directory: String) throws(KeyspaceError) -> [String] {
        let fixed: [String] = [
            fileName, "lock.mdb", AppliedNote.fileName, KeyspaceMark.fileName,
            KeyspaceMark.fileName + ".new",
        ]
        let names: [String]
        do { names = try Files.entriesIfPresent(directory) } catch { throw KeyspaceError(error) }
        return names.filter { fixed.contains($0) || Journal.firstIndex(ofFile: $0) != nil }.sorted()
    }
}

extension Files {
    /// Removes a keyspace directory's files and the directory, if they exist. Of a link, it removes
    /// only the link.
    static func removeKeyspace(_ directory: String) throws(KeyspaceError) {
        guard linkTarget(directory) == nil else { return try unlinkIfPresent(directory) }
        for name in try Keyspace.fileNames(in: directory) {
            try unlinkIfPresent(directory + "/" + name)
        }
        guard unsafe rmdir(directory) == 0 || errno == ENOENT else {
            throw failure("remove", directory)
        }
    }
}
