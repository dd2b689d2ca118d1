package import AgentCore
import Basics
import CMartlet
import CNode
import Glibc
package import Host
package import Resources

/// Operations on directories that containers can change at any moment. They work on descriptors,
/// so that replacing an entry with a symbolic link cannot lead them out of the volume. Blocking.
package enum VolumeTree {
    /// An open file or directory, never a symbolic link.
    package final class Entry {
        let descriptor: Int32
        let status: stat

        /// Nil for a symbolic link. `name` ends in NUL, and `path` is for the error.
        init?(raw name: [CChar], in parent: Entry?, shownAs path: String) throws(FileError) {
            let opened: Int32 = unsafe martlet_open_entry(parent?.descriptor ?? AT_FDCWD, name)
            guard opened >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
            var status = stat()
            let code: Int32 = unsafe fstat(opened, &status) == 0 ? 0 : errno
            guard code == 0, status.st_mode & S_IFMT != S_IFLNK else {
                close(opened)
                if code == 0 { return nil }
                throw FileError(operation: "stat", path: path, code: code)
            }
            descriptor = opened
            self.status = status
        }

        /// Nil for a symbolic link, and for what cannot be opened.
        convenience init?(_ name: String, in parent: Entry? = nil) {
            try? self.init(raw: Array(name.utf8CString), in: parent, shownAs: name)
        }

        /// Nil if any component of the absolute path is a symbolic link.
        convenience init?(resolved path: String) {
            let names: [String] = ["/"] + path.pathParts.map(String.init)
            var parent: Entry?
            for name in names.dropLast() {
                guard let next = Entry(name, in: parent) else { return nil }
                parent = next
            }
            self.init(names[names.count - 1], in: parent)
        }

        deinit { close(descriptor) }

        var isDirectory: Bool { status.st_mode & S_IFMT == S_IFDIR }

        func withPath<Value>(_ body: (String) -> Value) -> Value {
            withExtendedLifetime(self) { body("/proc/self/fd/\(descriptor)") }
        }
    }

    /// A lower bound if a part cannot be read.
    package static func diskUsage(_ path: String) -> DiskUsage {
        var usage = DiskUsage()
        var linked: Set<ino_t> = []
        try? walk(path) { entry in
            let hasLinks: Bool = !entry.isDirectory && entry.status.st_nlink > 1
            if hasLinks, !linked.insert(entry.status.st_ino).inserted { return }
            usage = usage + DiskUsage(bytes: Int64(entry.status.st_blocks) * 512, inodes: 1)
        }
        return usage
    }

    /// Gives a pod's `fsGroup` access to everything in a volume. The root comes last, and only
    /// after a whole walk, because `OnRootMismatch` takes it as the sign that all is done.
    static func share(
        _ path: String, with group: UInt32, isReadOnly: Bool, isStopped: () -> Bool = { false }
    ) throws(FileError) {
        func share(_ entry: Entry) {
            var mode: mode_t = entry.status.st_mode & 0o7777
            mode |= isReadOnly ? 0o440 : 0o660
            if entry.isDirectory { mode |= 0o2110 }
            entry.withPath { path in
                unsafe chown(path, uid_t.max, group)
                Files.setMode(path, mode)
            }
        }
        var root: Entry?
        try walk(path, isStopped: isStopped) { entry in
            if root == nil { root = entry } else { share(entry) }
        }
        if let root { share(root) }
    }

    /// The same under a pod's `fsGroupChangePolicy`.
    package static func share(
        _ path: String, with group: UInt32, policy: String?, isStopped: () -> Bool = { false }
    ) throws(FileError) {
        if policy == "OnRootMismatch", let root = Entry(path), root.status.st_gid == group,
            root.status.st_mode & 0o2770 == 0o2770
        {
            return
        }
        try share(path, with: group, isReadOnly: false, isStopped: isStopped)
    }

    /// Nil unless the path leads to a regular file inside the volume.
    package static func read(_ part: String, in volume: String, bytesMax: Int) -> String? {
        guard let entry = try? open(part, in: Files.resolved(volume) ?? volume, creates: false),
            entry.status.st_mode & S_IFMT == S_IFREG,
            let bytes = entry.withPath({ try? Files.read($0, bytesMax: bytesMax) })
        else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Opens a subPath of a volume whose path has no symbolic links. Missing directories are
    /// created with the volume's mode.
    package static func open(_ part: String, in root: String, creates: Bool = true)
        throws(RuntimeError)
        -> Entry
    {
        let failure = RuntimeError(
            "CreateContainerConfigError",
            "subPath \"\(part)\" leaves its volume or cannot be created")
        guard var entry = Entry(resolved: root) else { throw failure }
        var path: String = root
        for name in try VolumeFiles.checked(part).pathParts {
            path = Files.resolved("\(path)/\(name)") ?? "\(path)/\(name)"
        }
        guard VolumeDirectory.isBelow(path, root) else { throw failure }
        let mode: mode_t = entry.status.st_mode & 0o7777
        for name in path.pathParts.dropFirst(root.pathParts.count) {
            let isNew: Bool = unsafe creates && mkdirat(entry.descriptor, String(name), mode) == 0
            guard let next = Entry(String(name), in: entry) else { throw failure }
            if isNew { next.withPath { Files.setMode($0, mode) } }
            entry = next
        }
        return entry
    }

    /// Mounts an entry at a path that no container can change, for the runtime to mount from.
    package static func pin(_ entry: Entry, at target: String) throws(FileError) {
        if entry.isDirectory {
            try Files.makeDirectories(target)
        } else if unsafe mknod(target, S_IFREG | 0o600, 0) != 0 {
            throw FileError(operation: "create", path: target, code: errno)
        }
        let code: Int32 = withExtendedLifetime(entry) {
            unsafe martlet_bind_descriptor(entry.descriptor, target)
        }
        guard code == 0 else { throw FileError(operation: "mount", path: target, code: code) }
    }

    /// Removes a folder of pins. It never descends into one, which would delete a volume's data.
    package static func unpinAll(in folder: String) throws(FileError) {
        for name in try Files.entriesIfPresent(folder) {
            unsafe martlet_unmount(folder + "/" + name)
            unsafe remove(folder + "/" + name)
        }
        unsafe rmdir(folder)
    }
}
