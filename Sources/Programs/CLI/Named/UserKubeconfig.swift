import Basics
import Documents
import Glibc
import Host
import HostFiles
import Inspection

/// The kubeconfig files of the person at the terminal.
enum UserKubeconfig {
    private static let lockAttempts: Int = 100

    /// Those in KUBECONFIG, or else ~/.kube/config; absolute, and never none. A data directory's
    /// own kubeconfig does not count, because its cluster rewrites it at every start.
    static func paths() throws(HostError) -> [String] {
        let listed: [String] = (Kubeconfig.variable("KUBECONFIG") ?? "").split(separator: ":")
            .map { $0.hasPrefix("/") ? String($0) : "\(currentDirectory())/\($0)" }
            .filter { DataDirectory(owningKubeconfig: $0) == nil }
        return listed.isEmpty ? [try CallingUser.home() + "/.kube/config"] : listed
    }

    /// As kubectl reads it. Null if there is no such file.
    static func read(_ path: String) throws(HostError) -> JSON {
        guard Files.exists(path) || Files.isHidden(path) else { return .null }
        return try Kubeconfig.document(in: path)
    }

    /// Changes a file under kubectl's lock, or creates it. A link stays a link, and the file keeps
    /// its owner and its comments. A file that is read-only or cannot be read is left alone.
    static func edit(_ path: String, _ change: (inout KubeconfigEntries) throws -> Void) throws {
        do {
            try Files.makeDirectories(Files.folder(of: path))
            let target: String = OutputPath.linkEnd(path)
            var status = stat()
            if unsafe stat(target, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
                throw HostError("it is not a regular file")
            }
            try lock(path + ".lock")
            defer { unsafe unlink(path + ".lock") }
            let isPresent: Bool = try Files.isPresent(target)
            let text: Bytes = isPresent ? try Files.load(target) : []
            let old: JSON = isPresent ? try ConfigDocument.parse(text) : .null
            guard var entries = KubeconfigEntries(old) else {
                throw HostError("it is not a kubeconfig")
            }
            try change(&entries)
            guard entries.json != old else { return }
            try replace(target, with: CommentedYAML.rewrite(text, from: old, to: entries.json))
        } catch {
            throw HostError("\(path) is left as it is: \(error)")
        }
    }

    private static func lock(_ path: String) throws(HostError) {
        for _ in 0..<lockAttempts {
            let descriptor: Int32 = unsafe open(path, O_CREAT | O_EXCL | O_CLOEXEC, 0)
            if descriptor >= 0 {
                close(descriptor)
                return
            }
            guard errno == EEXIST else { throw Files.failure("cannot create", path) }
            usleep(50_000)
        }
        throw HostError("\(path) exists; remove it if no kubectl is running")
    }

    private static func replace(_ path: String, with bytes: Bytes) throws {
        var old = stat()
        let isPresent: Bool = unsafe stat(path, &old) == 0
        guard !isPresent || old.st_mode & 0o200 != 0 else { throw HostError("it is read-only") }
        // `Files.save` would overwrite a file named NAME.new, which here may be the user's.
        let draft: String = "\(path).martlet-\(getpid())"
        defer { unsafe unlink(draft) }
        try Files.write(bytes, to: draft, mode: 0o600, syncs: true)
        if isPresent, old.st_uid != geteuid(), unsafe chown(draft, old.st_uid, old.st_gid) != 0 {
            throw HostError("it belongs to another user")
        }
        try Files.rename(draft, to: path)
    }
}
