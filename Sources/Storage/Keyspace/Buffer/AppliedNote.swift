import Basics
import Glibc
import Host

/// The newest entry that a replica has applied, which its keyspace file may not have yet. The note
/// is never synced after it is made, so a power cut can leave an older one.
///
/// The log learns only with its next write that an entry is committed. The note says so at once,
/// to a start after a kill and to `martlet dump`, and it shows when a log has lost applied entries.
public struct AppliedNote: Sendable, Hashable {
    public static let fileName: String = "applied"
    /// Btrfs keeps a shorter file among its metadata, where each change needs new room.
    fileprivate static let bytes: Int = 4096
    /// A read can overlap a store of the running replica.
    private static let readsMax: Int = 3

    /// For how long a note is known to be the last that was stored.
    package enum Scope {
        /// Until the machine goes down.
        case thisBoot
        /// The replica has stopped in order.
        case forGood

        private static let boot: UInt64? = Files.kernelText("/proc/sys/kernel/random/boot_id")
            .map { 1 << 32 | UInt64(CRC32C.checksum(Bytes($0.utf8))) }

        fileprivate var word: UInt64? { self == .thisBoot ? Self.boot : 1 }
    }

    public var index: UInt64
    public var term: UInt64
    /// False in a copy of the directory, whose log may have been copied before the note.
    public var isOriginal: Bool
    /// Whether the replica, as the only voter, has certainly acknowledged no later entry.
    public var isComplete: Bool

    /// Nil if the keyspace's directory has no note that makes sense.
    public static func read(directory: String) throws(KeyspaceError) -> AppliedNote? {
        let path: String = directory + "/" + fileName
        for _ in 0..<readsMax {
            guard let content: Bytes = try Files.readIfPresent(path), content.count == bytes else {
                return nil
            }
            let words: [UInt64] = unsafe content.withUnsafeBytes { raw in
                (0..<4).map { unsafe raw.loadUnaligned(fromByteOffset: 8 * $0, as: UInt64.self) }
            }
            var status = stat()
            guard content[32..<36].littleEndianWords[0] == CRC32C.checksum(content[..<32]),
                unsafe stat(path, &status) == 0
            else { continue }
            let isOriginal: Bool = words[2] == UInt64(status.st_ino)
            let isInScope: Bool = [Scope.thisBoot, .forGood].contains { $0.word == words[3] }
            return AppliedNote(
                index: words[0], term: words[1], isOriginal: isOriginal,
                isComplete: isOriginal && isInScope)
        }
        return nil
    }
}

/// Keeps a directory's `AppliedNote` up to date through a memory map, which takes no system call.
@safe package final class AppliedNoteFile {
    private let descriptor: Int32
    private let inode: UInt64
    private let map: UnsafeMutableRawPointer
    private var entry: (index: UInt64, term: UInt64) = (0, 0)
    /// Nil while the note makes no claim to be complete.
    package var scope: AppliedNote.Scope? {
        didSet { if scope != oldValue { store(index: entry.index, term: entry.term) } }
    }

    /// Replaces any earlier note, durably.
    package init(directory: String, index: UInt64, term: UInt64) throws(KeyspaceError) {
        let path: String = directory + "/" + AppliedNote.fileName
        let descriptor: Int32 = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Files.failure("open", path) }
        // The write gives the page a block of its own. Without one, a store could raise SIGBUS.
        let zeros = Bytes(repeating: 0, count: AppliedNote.bytes)
        var status = stat()
        guard unsafe pwrite(descriptor, zeros, zeros.count, 0) == zeros.count,
            ftruncate(descriptor, off_t(zeros.count)) == 0, unsafe fstat(descriptor, &status) == 0,
            fdatasync(descriptor) == 0,
            let map = unsafe mmap(
                nil, zeros.count, PROT_WRITE | PROT_READ, MAP_SHARED, descriptor, 0),
            unsafe map != MAP_FAILED
        else {
            let failure: KeyspaceError = Files.failure("write", path)
            close(descriptor)
            throw failure
        }
        (self.descriptor, inode) = (descriptor, UInt64(status.st_ino))
        unsafe self.map = map
        store(index: index, term: term)
    }

    deinit {
        unsafe munmap(map, AppliedNote.bytes)
        close(descriptor)
    }

    func store(index: UInt64, term: UInt64) {
        entry = (index, term)
        unsafe withUnsafeBytes(of: (index, term, inode, scope?.word ?? 0)) { words in
            let checksum: UInt32 = unsafe CRC32C.checksum(words)
            unsafe UnsafeMutableRawBufferPointer(start: map, count: words.count)
                .copyMemory(from: words)
            unsafe map.storeBytes(of: checksum, toByteOffset: words.count, as: UInt32.self)
        }
    }
}
