import AgentCore
import Basics
import Glibc
import Host

/// A path on the host that a hostPath or local volume names. Pods may be able to change its
/// directories, so it is resolved once, and no symbolic link is followed afterwards. Blocking.
struct HostPath {
    private let given: String
    /// Without symbolic links. Its last components may not exist yet.
    let resolved: String
    /// Whether a read-only alias leads there.
    let isReadOnly: Bool
    /// How many components lead to the user's folder of an alias. They are never created.
    private let mountDepth: Int

    /// Throws if the path leads into one of the hidden directories, or contains one, unless an
    /// alias has led it into a folder of the node. Also throws if an alias's folder of the user's
    /// is gone, or its disk is not mounted.
    init(_ path: String, hiding hidden: [String], aliases: [HostPathAlias]) throws(RuntimeError) {
        guard path.startsAtRoot, !path.pathParts.contains("..") else {
            throw RuntimeError("FailedMount", "hostPath \(path) must be absolute, without '..'")
        }
        var real = "/"
        let alias: HostPathAlias? = aliases.first { $0.translate(path) != nil }
        if let alias, !alias.isOwn {
            try alias.requireDisk()
            guard let folder: String = Files.resolved(alias.folder) else {
                throw RuntimeError(
                    "FailedMount",
                    "\(alias.folder) is gone, which this node has as the extra mount \(alias.path)")
            }
            mountDepth = folder.pathParts.count
        } else {
            mountDepth = 0
        }
        for name in (alias?.translate(path) ?? path).pathParts where name != "." {
            let next: String = (real == "/" ? "/" : real + "/") + name
            real = Files.resolved(next) ?? next
        }
        let own: String? = alias.flatMap { $0.isOwn ? Files.resolved($0.folder) : nil }
        for folder in own.map({ VolumeDirectory.isBelow(real, $0) }) == true ? [] : hidden
        where VolumeDirectory.isBelow(real, folder) || VolumeDirectory.isBelow(folder, real) {
            throw RuntimeError(
                "FailedMount", "hostPath \(path) would show the cluster's data directory")
        }
        given = path
        resolved = real
        isReadOnly = alias?.isReadOnly ?? false
    }

    /// Creates what the volume's `type` asks for, and checks that the path is of that type.
    func prepare(type: String, createsByDefault: Bool) throws {
        if type == "DirectoryOrCreate" || (type.isEmpty && createsByDefault) {
            try create(isFile: false)
        } else if type == "FileOrCreate" {
            try create(isFile: true)
        }
        let format: mode_t? = VolumeTree.Entry(resolved: resolved).map {
            $0.status.st_mode & S_IFMT
        }
        let kinds: [(type: String, format: mode_t, name: String)] = [
            ("Directory", S_IFDIR, "directory"), ("File", S_IFREG, "file"),
            ("Socket", S_IFSOCK, "socket file"), ("CharDevice", S_IFCHR, "character device"),
            ("BlockDevice", S_IFBLK, "block device"),
        ]
        if let wanted = kinds.first(where: { type.hasPrefix($0.type) }), format != wanted.format {
            throw mismatch(wanted.name)
        }
        if format == nil { throw RuntimeError("FailedMount", "hostPath \(given) does not exist") }
    }

    private func mismatch(_ kind: String) -> RuntimeError {
        RuntimeError("FailedMount", "hostPath type check failed: \(given) is not a \(kind)")
    }

    /// A file's directory must exist. The modes do not depend on the agent's umask.
    private func create(isFile: Bool) throws(FileError) {
        let names: [String] = resolved.pathParts.map(String.init)
        var parent = VolumeTree.Entry("/")
        for (index, name) in names.enumerated() {
            guard let directory = parent else { return }
            parent = VolumeTree.Entry(name, in: directory)
            guard parent == nil else { continue }
            if index < mountDepth { throw FileError(operation: "open", path: given, code: ENOENT) }
            if isReadOnly { throw FileError(operation: "create", path: given, code: EROFS) }
            let mode: mode_t = isFile ? 0o644 : 0o755
            let code: Int32 = directory.withPath { folder in
                if isFile, index < names.count - 1 { return ENOENT }
                let path: String = folder + "/" + name
                let result = unsafe isFile ? mknod(path, S_IFREG | mode, 0) : mkdir(path, mode)
                return result == 0 ? 0 : errno
            }
            guard code == 0 || code == EEXIST else {
                throw FileError(operation: "create", path: given, code: code)
            }
            parent = VolumeTree.Entry(name, in: directory)
            if code == 0 { parent?.withPath { Files.setMode($0, mode) } }
        }
    }
}
