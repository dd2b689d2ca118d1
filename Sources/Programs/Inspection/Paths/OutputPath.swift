import Basics
import Glibc
package import Host

/// Where a command puts the file that it makes: a file, a link, a pipe, a device, or `-` for
/// standard output. All calls block.
///
/// The command writes `file` as it would any regular file, and then calls `deliver`. So a link
/// stays a link, and a pipe gets nothing of a file that has failed its checks.
package struct OutputPath: Sendable, CustomStringConvertible {
    /// The regular file to create or replace: the end of a link, or a temporary one for a pipe.
    package let file: String
    /// What messages call the output.
    package let description: String
    private let stream: Int32?

    package var isStream: Bool { stream != nil }

    /// Waits for the reader of a named pipe. If the name leads to standard output, then whatever
    /// the process prints from now on goes to standard error. The caller calls `close`.
    package init(_ name: String) throws {
        description = name == "-" ? "standard output" : name
        guard let opened: Int32 = try Self.openStream(name) else {
            (file, stream) = (Self.linkEnd(name), nil)
            return
        }
        guard isatty(opened) == 0 else {
            throw HostError("\(description) is a terminal; name a file, or pipe the output")
        }
        guard !Self.isAlsoStandardError(opened) else {
            throw HostError(
                "\(description) is also standard error, so messages would damage the file;"
                    + " redirect them elsewhere")
        }
        try Self.makePrivate(opened, description)
        (file, stream) = (try Spool.makeGuardedFolder() + "/output", opened)
    }

    /// Call it before credentials are written to the descriptor. A shell creates the file of a
    /// redirection with the user's umask, which usually lets everybody read it.
    package static func makePrivate(
        _ descriptor: Int32 = STDOUT_FILENO, _ name: String = "standard output"
    ) throws(HostError) {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            status.st_mode & 0o077 != 0
        else { return }
        guard fchmod(descriptor, 0o600) == 0 else {
            throw Files.failure("cannot keep other users from reading", name)
        }
    }

    /// Sends the finished file into the pipe, if there is one.
    package func deliver() throws(HostError) {
        guard let stream else { return }
        let input: Int32 = unsafe open(file, O_RDONLY | O_CLOEXEC)
        guard input >= 0 else { throw Files.failure("cannot read", file) }
        defer { Glibc.close(input) }
        try Spool.copy(from: (input, file), to: (stream, description))
        // Standard output may be a file. A pipe or a socket cannot be synced.
        guard fsync(stream) == 0 || errno == EINVAL || errno == EROFS else {
            throw Files.failure("cannot sync", description)
        }
    }

    /// Ends the pipe, and removes the temporary file.
    package func close() {
        guard let stream else { return }
        Files.remove(Files.folder(of: file))
        Glibc.close(stream)
    }

    /// The folder to make or fill for this name, which may be a link.
    package static func folder(_ name: String) throws(HostError) -> String {
        guard name != "-" else {
            throw HostError("a folder cannot go to standard output; write ./- for one named -")
        }
        var path: String = name
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        return linkEnd(path)
    }

    /// Unlike `Files.resolved`, this also follows a link to a file that does not exist yet.
    package static func linkEnd(_ path: String) -> String {
        var end: String = path
        for _ in 0..<40 {
            guard let next: String = Files.linkTarget(end) else { break }
            end = next.startsAtRoot ? next : Files.folder(of: end) + "/" + next
        }
        return end
    }

    /// As after `2>&1`. A device such as /dev/null keeps nothing that could be damaged.
    private static func isAlsoStandardError(_ descriptor: Int32) -> Bool {
        var (own, errors): (stat, stat) = (stat(), stat())
        return unsafe fstat(descriptor, &own) == 0 && fstat(STDERR_FILENO, &errors) == 0
            && own.st_mode & S_IFMT != S_IFCHR
            && (own.st_dev, own.st_ino) == (errors.st_dev, errors.st_ino)
    }

    /// Nil if the name leads to a regular file that can be replaced, or to nothing yet.
    private static func openStream(_ name: String) throws(HostError) -> Int32? {
        guard !name.isEmpty else { throw HostError("the name of the output file is empty") }
        if name == "-" || Spool.leads(name, to: STDOUT_FILENO) {
            let own: Int32 = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3)
            guard own >= 0, dup2(STDERR_FILENO, STDOUT_FILENO) >= 0 else {
                throw Files.failure("cannot write", "standard output")
            }
            return own
        }
        var status = stat()
        guard unsafe stat(name, &status) == 0 else {
            // The kernel also refuses here to follow a loop, or a stranger's link in /tmp.
            guard errno == ENOENT else { throw Files.failure("cannot write", name) }
            return nil
        }
        let kind: mode_t = status.st_mode & S_IFMT
        guard kind != S_IFDIR else { throw HostError("\(name) is a folder") }
        guard kind != S_IFBLK else { throw HostError("\(name) is a disk; name a file") }
        // The link of a descriptor in /proc may lead to a file that has no name.
        if kind == S_IFREG, Files.identity(linkEnd(name)) == Files.identity(name) { return nil }
        let opened: Int32 = unsafe open(name, O_WRONLY | O_TRUNC | O_NOCTTY | O_CLOEXEC)
        guard opened >= 0 else { throw Files.failure("cannot write", name) }
        return opened
    }
}
