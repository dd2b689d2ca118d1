package import AgentCore
import Basics
import Crypto
import Documents
import Host

/// The images that every node builds from busybox, so that no registry is needed.
package enum BuiltInImages {
    package static let sandbox: String = "martlet.local/pause:1"
    package static let busybox: String = "martlet.local/busybox:1"

    /// Whether this program or the host has a statically linked busybox.
    package static var hasBusybox: Bool {
        BuiltInFiles.contains("busybox/program") || staticBusybox() != nil
    }

    /// From PATH, or else from beside this program, where `tools/up` puts one if the host's is not
    /// static.
    private static func staticBusybox() -> String? {
        let own: String? = (try? executablePath()).map { Files.folder(of: $0) + "/busybox" }
        return [HostProgram.find("busybox"), own].compactMap { $0 }.first { path in
            // A dynamically linked program names its loader in its first page.
            guard let head = try? Files.read(path, bytesMax: 4096) else { return false }
            return !head.prefix(4096).contains(Bytes("/ld-".utf8))
        }
    }

    /// Whether the image with this id is the sandbox image that the node has built. A pod ends with
    /// that image's program, and no trial can tell how long another image's will last. Blocking.
    package static func isOwnSandbox(_ id: String?, in files: ContainerdFiles) throws -> Bool {
        try id != nil && Files.readTextIfPresent(idFile(in: files)) == id
    }

    /// Call it once containerd has the sandbox image with this id. Blocking.
    package static func recordSandbox(_ id: String, in files: ContainerdFiles) throws {
        try Files.replace(idFile(in: files), with: Bytes(id.utf8))
    }

    private static func idFile(in files: ContainerdFiles) -> String {
        files.root + "/sandbox-image"
    }

    /// Whether both images are among `present`, and are for this host's architecture. A data
    /// directory may come from a host with another one. Blocking.
    package static func areUsable(among present: [RuntimeImage], in files: ContainerdFiles) -> Bool
    {
        let content: String = ContainerdFiles.contentFolder(ofNode: Files.folder(of: files.root))
        let architecture: String = HostFacts.read(directory: content).architecture
        return [sandbox, busybox].allSatisfy { name in
            // An image's id is the digest of its configuration.
            guard let id: String = present.first(where: { $0.tags.contains(name) })?.id,
                let bytes: Bytes = try? Files.read(
                    content + "/blobs/" + id.replacing(":", with: "/"))
            else { return false }
            if name == sandbox, (try? isOwnSandbox(id, in: files)) != true { return false }
            return (try? JSON.parse(bytes))?["architecture"]?.stringValue == architecture
        }
    }

    /// Writes both images into `folder`, as an unpacked `docker save` archive. Returns the id of
    /// the sandbox image. Blocking.
    package static func build(in folder: String) throws -> String {
        Files.remove(folder)
        try layOut(root: folder + "/root")
        try pack(folder + "/root", to: folder + "/layer.tar")
        Files.remove(folder + "/root")
        let hash = Bytes(SHA256.hash(data: try Files.read(folder + "/layer.tar")))
        let digest: String = hash.map { PodNetwork.hexadecimal(UInt64($0), digits: 2) }.joined()
        // The shell reaps orphans when a pod shares its process namespace.
        let pause: JSON = [
            "User": "65535:65535",
            "Entrypoint": ["/bin/sh", "-c", "while :; do /bin/sleep 2147483647; done"],
        ]
        let shell: JSON = ["Cmd": ["sh"], "Env": ["PATH=/usr/local/bin:/usr/bin:/bin"]]
        let rootfs: JSON = ["type": "layers", "diff_ids": [.string("sha256:" + digest)]]
        let architecture: JSON = .string(HostFacts.read(directory: folder).architecture)
        var manifest: [JSON] = []
        for (name, file, config) in [(sandbox, "pause", pause), (busybox, "busybox", shell)] {
            let image: JSON = [
                "architecture": architecture, "os": "linux", "config": config, "rootfs": rootfs,
            ]
            try Files.write(image.bytes(), to: folder + "/" + file)
            manifest.append([
                "Config": .string(file), "RepoTags": [.string(name)], "Layers": ["layer.tar"],
            ])
        }
        try Files.write(JSON.array(manifest).bytes(), to: folder + "/manifest.json")
        return "sha256:" + Bytes(SHA256.hash(data: try Files.read(folder + "/pause"))).hex
    }

    /// The program, and the names of its applets one to a line.
    private static func readBusybox() throws -> (program: Bytes, applets: String) {
        if let program: Bytes = BuiltInFiles.read("busybox/program"),
            let applets: Bytes = BuiltInFiles.read("busybox/applets")
        {
            return (program, String(decoding: applets, as: UTF8.self))
        }
        guard let path: String = staticBusybox() else {
            throw RuntimeError("RuntimeNotReady", "cannot find a statically linked busybox")
        }
        return (try Files.read(path), try run(path, ["--list"]))
    }

    private static func layOut(root: String) throws {
        let (program, applets) = try readBusybox()
        // Mount points that the image lacks would be written to each sandbox's own layer.
        for name in ["", "/bin", "/etc", "/home", "/root", "/tmp", "/usr", "/var"]
            + ["/dev", "/proc", "/sys"]
        {
            try Files.makeDirectories(root + name)
            Files.setMode(root + name, name == "/tmp" ? 0o1777 : 0o755)
        }
        try Files.symbolicLink(root + "/usr/bin", to: "../bin")
        try Files.write(program, to: root + "/bin/busybox", mode: 0o755)
        for applet in applets.split(separator: "\n") where applet != "busybox" {
            try Files.symbolicLink("\(root)/bin/\(applet)", to: "busybox")
        }
        let texts: [String: String] = [
            "passwd": "root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/home:/bin/false\n",
            "group": "root:x:0:\nnobody:x:65534:\n", "nsswitch.conf": "hosts: files dns\n",
            "resolv.conf": "",
        ]
        for (name, text) in texts {
            try Files.write(Bytes(text.utf8), to: "\(root)/etc/\(name)", mode: 0o644)
        }
    }

    /// The fixed order and times give every node the same image id.
    private static func pack(_ folder: String, to archive: String) throws {
        let options: [String] = ["--sort=name", "--mtime=@0", "--force-local", "-cf", archive]
        _ = try run("tar", options + ["-C", folder, "."])
    }

    private static func run(_ program: String, _ arguments: [String]) throws -> String {
        let result: HostProgram.Result = try HostProgram.runBlocking(program, arguments)
        guard result.status == 0 else {
            throw RuntimeError("RuntimeNotReady", "\(program): \(result.errorText)")
        }
        return String(decoding: result.output, as: UTF8.self)
    }
}
