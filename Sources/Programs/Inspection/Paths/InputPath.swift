import Basics
import Glibc
import Host
package import HostFiles

/// Lets a command take a pipe, or `-` for standard input, where it reads a file. All calls block.
package enum InputPath {
    /// What messages call each copy that `readable` has made, by its path.
    private static let copies: Locked<[String: String]> = Locked([:])

    /// The name itself, or for a pipe the path of a copy. The copy has no name in any folder, and
    /// lasts as long as the process.
    package static func readable(_ name: String) throws -> String {
        guard isStream(name) else { return name }
        let folder: String = try Spool.makeFolder()
        let file: Int32 = unsafe open(folder + "/input", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        let code: Int32 = errno
        Files.remove(folder)
        guard file >= 0 else { throw Files.failure("cannot write in", folder, code: code) }
        try copy(name, to: file, named: "its copy in \(Files.folder(of: folder)) (TMPDIR)")
        // Programs such as age open it too.
        let path: String = "\(Files.resolved("/proc/self") ?? "/proc/\(getpid())")/fd/\(file)"
        copies.withLock { $0[path] = shown(name) }
        return path
    }

    /// The same text, with the names that the user gave in the place of the copies' paths.
    package static func named(in text: String) -> String {
        copies.withLock { $0 }.sorted { $0.key.count > $1.key.count }
            .reduce(text) { $0.replacing($1.key, with: $1.value) }
    }

    /// The same request with a source that another process, such as a supervisor, can read.
    /// The caller calls `removeCopy` of the result.
    package static func readable(_ request: RestoreRequest) throws -> RestoreRequest {
        guard isStream(request.source) else { return request }
        let folder: String = try Spool.makeGuardedFolder()
        var copied: RestoreRequest = request
        (copied.source, copied.temporaryFolder) = (folder + "/piped/input", folder)
        do {
            // A restore looks for log archives beside its source, and beside that folder.
            try Files.makeDirectories(Files.folder(of: copied.source))
            let file: Int32 = unsafe open(copied.source, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
            guard file >= 0 else { throw Files.failure("cannot write", copied.source) }
            defer { close(file) }
            try copy(request.source, to: file, named: copied.source)
        } catch {
            copied.removeCopy()
            throw error
        }
        return copied
    }

    /// Writes all that a pipe or `-` gives to an open file. Throws if that is nothing.
    package static func copy(_ name: String, to file: Int32, named fileName: String) throws {
        let isStandard: Bool = name == "-" || Spool.leads(name, to: STDIN_FILENO)
        let input: Int32 = isStandard ? dup(STDIN_FILENO) : unsafe open(name, O_RDONLY | O_CLOEXEC)
        guard input >= 0 else { throw Files.failure("cannot open", name) }
        defer { close(input) }
        guard isatty(input) == 0 else {
            throw HostError("\(shown(name)) is a terminal; pipe a file into this command")
        }
        guard try Spool.copy(from: (input, shown(name)), to: (file, fileName)) > 0 else {
            throw HostError("\(shown(name)) is empty")
        }
    }

    /// A name of standard input counts even if that is a file: it means another to other processes.
    private static func isStream(_ name: String) -> Bool {
        var status = stat()
        guard name != "-" else { return true }
        guard unsafe stat(name, &status) == 0 else { return false }
        let kind: mode_t = status.st_mode & S_IFMT
        return kind == S_IFIFO
            || (kind == S_IFREG || kind == S_IFSOCK) && Spool.leads(name, to: STDIN_FILENO)
    }

    private static func shown(_ name: String) -> String { name == "-" ? "standard input" : name }
}
