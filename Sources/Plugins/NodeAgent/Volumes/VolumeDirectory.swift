package import AgentCore
import Basics
import CMartlet
package import Documents
import Glibc
package import Host
package import Objects
package import PodRuntime
import Resources
import Views

/// Lays volumes out as directories. Blocking.
package struct VolumeDirectory: Sendable {
    /// The sandbox's volume directory; each volume is a directory of its own name in it.
    package let root: String
    let isolation: RuntimeHost.Isolation
    /// What no hostPath may reach.
    package let hiddenPaths: [String]
    let aliases: [HostPathAlias]
    /// Asked during the `fsGroup` walk of a claim, which fails once this is true.
    package var isStopped: @Sendable () -> Bool = { false }
    /// Whether it is certain that no container has these volumes mounted.
    package var isUnused: Bool = false

    package init(
        root: String, isolation: RuntimeHost.Isolation, hiddenPaths: [String],
        aliases: [HostPathAlias] = []
    ) {
        self.aliases = aliases
        self.root = root
        self.isolation = isolation
        self.hiddenPaths = hiddenPaths
    }

    package var canMount: Bool { isolation != .unprivileged }

    private static func failure(_ volume: String, _ text: String) -> RuntimeError {
        RuntimeError("FailedMount", "MountVolume.SetUp failed for volume \"\(volume)\" : \(text)")
    }

    /// Where the volume's content is on the host now, as a path without symbolic links. Another
    /// pod may have changed the path since `prepare`, so it is checked again.
    package func source(_ volume: JSON) throws(RuntimeError) -> String {
        let name: String = volume["name"]?.stringValue ?? ""
        let own: String = root + "/" + name
        do throws(RuntimeError) {
            if let host = volume.path("hostPath", "path")?.stringValue {
                return try HostPath(host, hiding: hiddenPaths, aliases: aliases).resolved
            }
            guard let target = Files.linkTarget(own) else { return Files.resolved(own) ?? own }
            // A claim's link was made with a resolved path.
            guard Files.resolved(target) == target else {
                throw RuntimeError("FailedMount", "\(target) is gone or became a symbolic link")
            }
            return target
        } catch {
            throw RuntimeError("CreateContainerConfigError", "volume \"\(name)\": \(error.message)")
        }
    }

    /// Whether a volume that lies elsewhere is mounted read-only there.
    package func isMountedReadOnly(_ name: String) -> Bool {
        guard let target: String = Files.linkTarget(root + "/" + name) else { return false }
        var status = statvfs()
        return unsafe statvfs(target, &status) == 0 && status.f_flag & UInt(ST_RDONLY) != 0
    }

    /// Whether a read-only alias leads to this hostPath volume, or has led to this claim.
    package func hasReadOnlyAlias(_ volume: JSON) -> Bool {
        guard let path: String = volume.path("hostPath", "path")?.stringValue else {
            return Files.exists(readOnlyMark(volume["name"]?.stringValue ?? ""))
        }
        return aliases.first { $0.translate(path) != nil }?.isReadOnly ?? false
    }

    /// A claim's link holds only the resolved path, so this file says that its alias was read-only.
    private func readOnlyMark(_ name: String) -> String { "\(root)-read-only/\(name)" }

    /// Makes or updates the pod's volumes. Without `claims`, only those made of API data.
    package func prepare(
        _ pod: Object, facts: PodFacts, sources: ConfigSources, claims: [String: ClaimedVolume]?
    ) throws(RuntimeError) {
        let security: CoreV1.PodSecurityContext = CoreV1.Pod(pod).spec.securityContext
        let group: UInt32? = security.fsGroup.flatMap { UInt32(exactly: $0) }
        // A failing volume must not keep a later one, such as the token, from being updated.
        var first: RuntimeError?
        for volume in pod.spec["volumes"]?.elements ?? [] {
            let name = volume["name"]?.stringValue ?? ""
            let isInMemory: Bool = canMount && MemoryVolume.isInMemory(volume)
            let memoryBytes: UInt64? =
                isInMemory
                ? MemoryVolume.bytes(
                    sizeLimit: Quantity(volume.path("emptyDir", "sizeLimit"))?.value, of: pod,
                    nodeBytes: facts.allocatable["memory"], isolation: isolation) : nil
            do {
                if let files = try VolumeFiles.make(volume, facts: facts, sources: sources) {
                    if let memoryBytes { try moveToMemory(root + "/" + name, bytes: memoryBytes) }
                    try write(files, to: root + "/" + name, group: group)
                } else if claims == nil || (volume["image"] != nil && isolation == .containers) {
                    continue
                } else if let claimed = claims?[name] {
                    let isReadOnly: Bool = CoreV1.Volume(volume).persistentVolumeClaim.readOnly
                    try link(
                        claimed, as: name, group: isReadOnly ? nil : group,
                        policy: security.fsGroupChangePolicy)
                } else if volume["emptyDir"] != nil {
                    try makeEmpty(root + "/" + name, group: group, memoryBytes: memoryBytes)
                } else if let source = volume["hostPath"] {
                    try check(
                        source["path"]?.stringValue ?? "", type: source["type"]?.stringValue ?? "")
                } else {
                    let kind = volume.objectValue?.keys.first { $0 != "name" } ?? "?"
                    throw RuntimeError("FailedMount", "volumes of kind \(kind) are not supported")
                }
            } catch let error as RuntimeError {
                first = first ?? Self.failure(name, error.message)
            } catch {
                first = first ?? Self.failure(name, "\(error)")
            }
        }
        if let first { throw first }
    }

    private func link(_ volume: ClaimedVolume, as name: String, group: UInt32?, policy: String?)
        throws
    {
        var group: UInt32? = volume.wasHostPath ? nil : group
        var place: HostPath?
        var target: String = volume.path
        switch volume.origin {
        case .provisioned: target = Files.resolved(volume.path) ?? volume.path
        case .mounted: group = nil
        case .local: place = try check(volume.path, type: "Directory")
        case .hostPath(let type):
            let real: String = try HostPath(volume.path, hiding: hiddenPaths, aliases: aliases)
                .resolved
            let isNew: Bool = type.isEmpty && !Files.exists(real)
            place = try check(volume.path, type: isNew ? "DirectoryOrCreate" : type)
            group = nil
        }
        if let place { target = place.resolved }
        if place?.isReadOnly == true {
            group = nil
            try Files.makeDirectories(Files.folder(of: readOnlyMark(name)))
            try Files.write([], to: readOnlyMark(name))
        } else {
            unsafe unlink(readOnlyMark(name))
        }
        try attach(target, as: name, group: group, policy: policy)
    }

    /// With `memoryBytes`, the volume is a tmpfs of that size.
    private func makeEmpty(_ path: String, group: UInt32?, memoryBytes: UInt64?) throws {
        if let memoryBytes {
            guard !isMounted(path) else { return }
            try mountMemory(at: path, bytes: memoryBytes)
        } else {
            guard !Files.isDirectory(path) else { return }
            try Files.makeDirectories(path, mode: 0o755)
        }
        // A tmpfs keeps its sticky bit, as /tmp and /dev/shm do, for which it often stands.
        let mode: mode_t = memoryBytes == nil ? 0o777 : 0o1777
        if let group { Files.setGroup(path, group) }
        Files.setMode(path, group == nil ? mode : mode | 0o2000)
    }

    /// Makes a volume of API data a tmpfs. One that has files on the disk stays there while
    /// containers may use it, because they would see no more updates.
    private func moveToMemory(_ path: String, bytes: UInt64) throws {
        guard !isMounted(path), isUnused || Files.linkTarget(path + "/..data") == nil else {
            return
        }
        Files.remove(path)
        try mountMemory(at: path, bytes: bytes)
    }

    /// A reboot leaves only the mount point, on the same device as its parent.
    private func isMounted(_ path: String) -> Bool {
        Files.identity(path).map { $0.first != Files.identity(root)?.first } ?? false
    }

    private func mountMemory(at path: String, bytes: UInt64) throws {
        try Files.makeDirectories(path, mode: 0o755)
        let error: Int32 = unsafe martlet_mount_tmpfs(path, bytes)
        guard error == 0 else {
            unsafe rmdir(path)
            throw RuntimeError("FailedMount", "mounting tmpfs: \(errnoText(error))")
        }
    }

    @discardableResult
    private func check(_ path: String, type: String) throws -> HostPath {
        let place = try HostPath(path, hiding: hiddenPaths, aliases: aliases)
        try place.prepare(type: type, createsByDefault: isolation == .containers)
        return place
    }

    /// Makes directories that a container's user can enter, whatever the agent's umask.
    package static func makeReadableDirectories(_ path: String) throws(FileError) {
        var current: String = path.startsAtRoot ? "" : "."
        for name in path.pathParts {
            current += "/" + name
            if Files.isDirectory(current) { continue }
            let isNew: Bool = !Files.exists(current)
            try Files.makeDirectories(current, mode: 0o755)
            if isNew { Files.setMode(current, 0o755) }
        }
    }

    package static func isBelow(_ path: String, _ parent: String) -> Bool {
        path.pathParts.starts(with: parent.pathParts)
    }

    /// Replaces the volume's files at once: they stand in a directory to which `..data` points.
    func write(_ files: [VolumeFile], to path: String, group: UInt32?) throws(FileError) {
        let current = Files.linkTarget(path + "/..data")
        if let current, isUnchanged(files, in: path + "/" + current) { return }
        try Files.makeDirectories(path, mode: 0o755)
        Files.setMode(path, 0o755)
        let fresh = current == "..a" ? "..b" : "..a"
        Files.remove(path + "/" + fresh)
        try Files.makeDirectories(path + "/" + fresh, mode: 0o755)
        Files.setMode(path + "/" + fresh, 0o755)
        for file in files {
            let target = path + "/" + fresh + "/" + file.path
            if let slash = target.lastIndex(of: "/") {
                try Self.makeReadableDirectories(String(target[..<slash]))
            }
            try Files.write(file.content, to: target, mode: file.mode)
            if let owner = file.owner, canMount { unsafe lchown(target, owner, gid_t.max) }
        }
        if let group { try VolumeTree.share(path + "/" + fresh, with: group, isReadOnly: true) }
        Files.remove(path + "/..data_tmp")
        try Files.symbolicLink(path + "/..data_tmp", to: fresh)
        try Files.rename(path + "/..data_tmp", to: path + "/..data")
        var names: [String] = []
        for file in files {
            let name = String(file.path.prefix { $0 != "/" })
            if !names.contains(name) { names.append(name) }
        }
        for name in names where !Files.exists(path + "/" + name) {
            try Files.symbolicLink(path + "/" + name, to: "..data/" + name)
        }
        for name in try Files.entries(path) where !name.hasPrefix("..") && !names.contains(name) {
            // What is not a link is the mount point of another volume.
            if Files.linkTarget(path + "/" + name) != nil { Files.remove(path + "/" + name) }
        }
        if let current { Files.remove(path + "/" + current) }
    }

    private func isUnchanged(_ files: [VolumeFile], in directory: String) -> Bool {
        // What cannot be compared is written again.
        guard let names = try? allFiles(directory) else { return false }
        var present = 0
        for name in names {
            guard let file = files.first(where: { $0.path == name }),
                let bytes = try? Files.read(directory + "/" + name), bytes == file.content
            else { return false }
            present += 1
        }
        return present == files.count
    }

    private func allFiles(_ directory: String, prefix: String = "") throws -> [String] {
        try Files.entries(directory).flatMap { name in
            try Files.isDirectory(directory + "/" + name)
                ? allFiles(directory + "/" + name, prefix: prefix + name + "/") : [prefix + name]
        }
    }
}
