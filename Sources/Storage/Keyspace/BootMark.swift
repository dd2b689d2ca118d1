import Basics
import Glibc
import Host

/// Whether the last stop gives a reason to doubt the keyspace file of a directory. That the file
/// is whole, only `KeyspaceAudit` can tell.
///
/// LMDB runs without syncs: its file survives a killed process, but not a crash of the
/// operating system. The mark holds the boot id under which the file was opened, and whether it
/// was synced and closed since. docs/internals/formats/keyspace.md has its bytes.
public enum BootMark {
    public static let fileName = "boot"

    /// What the mark begins with.
    public enum Word: String, Sendable {
        case running, clean, damaged
    }

    /// What the mark says of the file.
    public enum Verdict: Sendable, Hashable {
        /// Nothing is known against it, or there is none.
        case trusted
        /// The operating system may have crashed with parts of it unwritten.
        case unsynced
        /// It has to be rebuilt, for this reason.
        case damaged(String)
    }

    /// `MARTLET_BOOT_ID_FILE` names another source of the boot id, for tests.
    public static func currentBootID() throws(KeyspaceError) -> String {
        var path = "/proc/sys/kernel/random/boot_id"
        if let override = unsafe getenv("MARTLET_BOOT_ID_FILE") {
            path = unsafe String(cString: override)
        }
        guard let bytes = try Files.readIfPresent(path) else {
            throw KeyspaceError(.inputOutput, "no boot id in \(path)")
        }
        return String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self)
    }

    /// True when there is no keyspace file yet, when the boot id is the present one, or when the
    /// last stop was clean.
    public static func isTrusted(directory: String) throws(KeyspaceError) -> Bool {
        try verdict(directory: directory) == .trusted
    }

    public static func verdict(directory: String) throws(KeyspaceError) -> Verdict {
        guard Files.exists(directory + "/" + Keyspace.fileName) else { return .trusted }
        let crashes = try CrashCount.read(directory)
        guard crashes < CrashCount.crashesMax else {
            return .damaged("the process crashed \(crashes) times with the file open")
        }
        guard let mark = try read(directory) else { return .unsynced }
        switch mark.word {
        case .clean: return .trusted
        case .damaged: return .damaged(mark.reason)
        case .running: return try mark.bootID == currentBootID() ? .trusted : .unsynced
        }
    }

    /// Nil if the mark is missing or makes no sense.
    public static func word(directory: String) throws(KeyspaceError) -> Word? {
        try read(directory)?.word
    }

    private static func read(
        _ directory: String
    ) throws(KeyspaceError) -> (word: Word, bootID: String, reason: String)? {
        guard let mark = try Files.readIfPresent(directory + "/" + fileName) else { return nil }
        let lines = String(decoding: mark, as: UTF8.self).split(separator: "\n")
        let words = lines.first?.split(separator: " ") ?? []
        guard words.count == 2, let word = Word(rawValue: String(words[0])) else { return nil }
        return (word, String(words[1]), String(lines.dropFirst().first ?? "for no known reason"))
    }

    /// Before `Keyspace.open`: from now on the file is not synced.
    public static func markRunning(directory: String) throws(KeyspaceError) {
        try write(.running, directory)
    }

    /// After `Keyspace.sync` and the last apply.
    public static func markClean(directory: String) throws(KeyspaceError) {
        try Files.unlinkIfPresent(directory + "/" + CrashCount.fileName)
        try write(.clean, directory)
    }

    /// The file has to be rebuilt at the next start. The reason is one line.
    public static func markDamaged(
        directory: String, _ reason: String
    ) throws(KeyspaceError) {
        let line = reason.split(separator: "\n").joined(separator: " ")
        try write(.damaged, directory, then: line + "\n")
    }

    /// Removes the keyspace file and the mark; the directory is then as new.
    public static func discard(directory: String) throws(KeyspaceError) {
        // The mark goes last: without it a file that is left is not trusted.
        for name in [Keyspace.fileName, "lock.mdb", CrashCount.fileName, fileName] {
            try Files.unlinkIfPresent(directory + "/" + name)
        }
        try Files.syncDirectory(directory)
    }

    private static func write(
        _ word: Word, _ directory: String, then rest: String = ""
    ) throws(KeyspaceError) {
        let text = "\(word.rawValue) \(try currentBootID())\n\(rest)"
        try Files.save(directory + "/" + fileName, Bytes(text.utf8))
    }
}
