public import AgentCore
import Basics
package import CRIClient
import Host
public import NIOCore

extension RuntimeImage {
    init(_ image: CRIImage) {
        // Docker leaves out `docker.io/library/`.
        func inFull(_ names: [String]) -> [String] {
            names.filter { !RegistryRules.isAlias($0) }
                .map { ImageReference($0)?.description ?? $0 }.sorted()
        }
        self.init(id: image.id)
        tags = inFull(image.repoTags)
        digests = inFull(image.repoDigests)
        bytes = image.size
        userID = image.hasUid ? image.uid.value : nil
        userName = image.username
    }
}

/// The images of one CRI runtime.
public struct ImageStore: Sendable {
    let client: CRIClient
    /// Nil leaves the choice of mirrors to the runtime.
    let registries: RegistryFiles?
    /// Nil on a joined host, and for somebody else's runtime.
    let cache: CachedPulls?
    let aliasTurns: Turns = Turns()
    /// Nil for containerd's default.
    private let snapshotter: String?

    package init(
        _ client: CRIClient, snapshotter: String?, registries: RegistryFiles? = nil,
        cache: CachedPulls? = nil
    ) {
        self.registries = registries
        self.cache = cache
        self.client = client
        self.snapshotter = snapshotter
    }

    public init(socketPath: String, group: any EventLoopGroup) {
        self.init(CRIClient(socketPath: socketPath, group: group), snapshotter: nil)
    }

    /// The images of a node's private containerd; nil if that is not running.
    public init?(nodeDirectory: String, clusterID: String, group: any EventLoopGroup) {
        let files = ContainerdFiles(nodeDirectory: nodeDirectory, clusterID: clusterID)
        guard Files.exists(files.socket) else { return nil }
        self.init(CRIClient(socketPath: files.socket, group: group), snapshotter: files.snapshotter)
    }

    /// Whether the runtime is a node's own containerd.
    var isPrivate: Bool { snapshotter != nil }

    public func close() { client.close() }

    public func list() async throws -> [RuntimeImage] {
        try await client.images().map { RuntimeImage($0) }
    }

    package func find(_ name: String) async throws -> RuntimeImage? {
        // Under an alias, a private image has no record of who may use it.
        guard !RegistryRules.isAlias(name) else {
            throw RuntimeError("InvalidImageName", "the registry of \(name) is Martlet's own")
        }
        return try await qualifying(name) { try await client.image($0) }.map { RuntimeImage($0) }
    }

    /// Repeats a call with the name in full if CRI-O's settings give no single registry for it.
    func qualifying<Value>(
        _ name: String, _ call: (String) async throws -> Value
    ) async throws -> Value {
        do {
            return try await call(name)
        } catch let error as CRIError
            where ["short-name", "short name"].contains(where: error.description.contains)
        {
            guard let full = ImageReference(name)?.description, full != name else { throw error }
            return try await call(full)
        }
    }

    /// Removes a name, and the image with its last name. False if there is no such image.
    public func remove(_ name: String) async throws -> Bool {
        guard let image = try await find(name) else { return false }
        guard !image.tags.contains(BuiltInImages.sandbox) else {
            throw RuntimeError("ImageInUse", "\(name) is the sandbox image, which every pod needs")
        }
        // CRI can only remove an image with all its tags.
        if image.tags.count > 1, let tag = ImageReference(name)?.description,
            image.tags.contains(tag)
        {
            try await untag(tag)
        } else {
            try await client.removeImage(image.id)
        }
        return true
    }

    package func untag(_ tag: String) async throws {
        _ = try await ctr(["remove", tag])
        try await wait(for: tag, isPresent: false)
    }

    package func remove(id: String) async throws {
        try await client.removeImage(id)
        await cache?.trim()
    }

    /// Mounts an image's files read-only.
    package func mount(_ id: String, at path: String) async throws {
        _ = try await ctr(["mount"] + snapshotterOption + [id, path])
    }

    package func unmount(_ path: String) async throws {
        _ = try await ctr(["unmount", "--rm"] + snapshotterOption + [path])
    }

    /// The folder with what a container of the private containerd has written. This only reads.
    package func writableLayer(of id: String, in files: ContainerdFiles) async throws -> String? {
        guard let snapshotter else { return nil }
        let output: Bytes = try await ctr(snapshotterOption + ["mounts", "/", id], of: "snapshots")
        let command = String(decoding: output, as: UTF8.self)
        let folder: String =
            "\(files.root)/data/io.containerd.snapshotter.v1.\(snapshotter)/snapshots/"
        let isOverlay: Bool = snapshotter == "overlayfs"
        guard let start = command.firstRange(of: (isOverlay ? "upperdir=" : "-t bind ") + folder),
            let number = UInt64(command[start.upperBound...].prefix(while: \.isNumber))
        else { return nil }
        return "\(folder)\(number)" + (isOverlay ? "/fs" : "")
    }

    private var snapshotterOption: [String] { snapshotter.map { ["--snapshotter", $0] } ?? [] }

    /// From 2.0 on, only this mode of `ctr` keeps the labels.
    var localOption: [String] {
        get async throws {
            let version: String = try await client.version().runtimeVersion
            return version.hasPrefix("1.") || version.hasPrefix("v1.") ? [] : ["--local"]
        }
    }

    /// Loads a folder that holds an unpacked OCI or `docker save` archive. Links are followed.
    package func importFolder(_ path: String) async throws {
        _ = try await ctr(["import"] + snapshotterOption + localOption + ["-"], packing: path)
        let version: String = try await client.version().runtimeVersion
        guard VolatileOverlays.areUsed(snapshotter: snapshotter, containerd: version),
            let layers: String = try await client.imageDirectory()
        else { return }
        // Only the `ctr` of containerd 2 could sync them itself.
        try await VolatileOverlays.sync(layers)
    }

    /// The ids or digest names of the images that any container has, running or not.
    package func imagesOfContainers() async throws -> Set<String> {
        var used: Set<String> = []
        for container in try await client.containers(labels: [:]) {
            do { used.insert(try await client.containerStatus(container.id).imageRef) } catch {
                guard error.cause == .notFound else { throw error }
            }
        }
        return used
    }

    /// The digests of the blobs that containerd has on record.
    func contentDigests() async throws -> Set<String> {
        let listing: Bytes = try await ctr(["list", "--quiet"], of: "content")
        return Set(listing.split(separator: 0x0a).map { String(decoding: $0, as: UTF8.self) })
    }

    /// containerd's CRI service learns of a change to its images a moment later.
    package func wait(for name: String, isPresent: Bool, id: String? = nil) async throws {
        for _ in 0..<1_000 {
            let found: String? = try await client.image(name)?.id
            if (found != nil) == isPresent, id == nil || id == found { return }
            try await Task.sleep(for: .milliseconds(10))
        }
        let problem: String = isPresent ? "is incomplete or for another platform" : "is still there"
        throw RuntimeError("InvalidArchive", "the image \(name) \(problem)")
    }

    /// The program's input is the file of `reading`, or the folder of `packing` as a tar archive.
    func ctr(
        _ arguments: [String], of subject: String = "images", packing folder: String? = nil,
        reading file: String = "/dev/null"
    ) async throws -> Bytes {
        let runtime: String = try await client.version().runtimeName
        guard runtime == "containerd", let program = HostProgram.find("ctr") else {
            throw RuntimeError(
                "Unsupported",
                "this needs containerd and its ctr program; the runtime is \(runtime)"
            )
        }
        let feed: String = folder == nil ? "exec <\"$0\"" : "(cd \"$0\" && tar -chf - .) |"
        let command: [String] = [
            "-c", feed + " \"$@\"", folder ?? file, program, "--address", client.socketPath,
            "--timeout", "1h", "--namespace", "k8s.io", subject,
        ]
        let result: HostProgram.Result = try await HostProgram.run(
            "sh", command + arguments, within: .seconds(3_600) + HostProgram.shortDeadline)
        guard result.status == 0 else { throw RuntimeError("Failed", result.errorText) }
        return result.output
    }
}
