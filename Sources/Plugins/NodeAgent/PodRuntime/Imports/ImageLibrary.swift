import Basics
import Documents
import Glibc
import Host

/// The data directory's copy of the imported images, from which its nodes load them. Each layer is
/// kept once. See docs/internals/formats/imported-images.md.
package struct ImageLibrary: Sendable {
    /// Who holds the library.
    package enum Holder: Sendable {
        /// It changes the library and every node, and waits for all other holders.
        case command
        /// It changes its own node, and leaves that to a command that is under way.
        case agent
    }

    private let path: String

    package init(dataDirectory: String) { path = dataDirectory + "/imported-images" }

    private var listPath: String { path + "/images.json" }
    private var blobFolder: String { path + "/blobs/sha256" }

    /// Runs `body` under the lock, unless an agent finds no library or a command at work.
    package func hold(as holder: Holder, _ body: () async throws -> Void) async throws {
        let lock: Int32? = try await onThread {
            if holder == .agent, try !Files.isPresent(path) { return nil }
            try Files.makeDirectories(blobFolder)
            let lock: Int32 = unsafe open(path + "/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard lock >= 0 else { throw Files.failure("cannot open", path + "/lock") }
            while flock(lock, holder == .command ? LOCK_EX : LOCK_SH | LOCK_NB) != 0 {
                let code: Int32 = errno
                if code == EINTR { continue }
                close(lock)
                if code == EWOULDBLOCK { return nil }
                throw Files.failure("cannot lock", path, code: code)
            }
            return lock
        }
        guard let lock else { return }
        defer { close(lock) }
        try await body()
    }

    /// Needs no lock.
    package func images() async throws -> [ImportedImage] {
        try await onThread { try ImportedImage.readList(listPath) }
    }

    /// Takes in the blobs of an archive's images. They stay only if the next `keep` names them.
    package func receive(_ archive: String, extraName: ImageReference?) async throws
        -> [ImportedImage]
    {
        try await onThread {
            let folder: String = path + "/incoming"
            Files.remove(folder)
            defer { Files.remove(folder) }
            let unpacked = try UnpackedArchive(archive, in: folder)
            var images: [ImportedImage] = try unpacked.images(extraName: extraName)
            for (index, image) in images.enumerated() {
                let others = images.filter { $0.id == image.id && $0.name != image.name }
                images[index].importedWith = others.map(\.name)
            }
            for digest in Set(images.flatMap(\.blobs)) {
                let target: String = try path + "/" + ImportedImage.path(ofBlob: digest)
                if try Files.isPresent(target) {
                    try unpacked.repair(target, of: digest)
                } else {
                    try Self.moveSynced(unpacked.verified(digest), to: target)
                }
            }
            try Files.sync(directory: blobFolder)
            return images
        }
    }

    /// Makes these the library's images, and deletes the blobs that none of them has.
    package func keep(_ images: [ImportedImage]) async throws {
        try await onThread {
            if try ImportedImage.readList(listPath) != images {
                try ImportedImage.writeList(images, to: listPath)
            }
            let needed = Set(images.flatMap(\.blobs))
            for name in try Files.entries(blobFolder) where !needed.contains("sha256:" + name) {
                Files.remove(blobFolder + "/" + name)
            }
        }
    }

    /// Gives a blob a second name in another OCI layout, and returns its own path and its size. Nil
    /// if it is smaller than `bytesMin` or cannot be linked there. Blocking.
    func link(_ digest: String, into layout: String, bytesMin: Int) throws
        -> (path: String, bytes: Int)?
    {
        let name: String = try "/" + ImportedImage.path(ofBlob: digest)
        var status = stat()
        guard unsafe stat(path + name, &status) == 0, status.st_size >= bytesMin,
            unsafe Glibc.link(path + name, layout + name) == 0 || errno == EEXIST
        else { return nil }
        try Files.sync(directory: Files.folder(of: layout + name))
        return (path + name, status.st_size)
    }

    /// Makes `folder` an OCI layout of the images, with links in place of blobs. Blocking.
    func layOut(_ images: [ImportedImage], in folder: String, without known: Set<String>) throws {
        Files.remove(folder)
        try Files.makeDirectories(folder + "/blobs/sha256")
        for digest in Set(images.flatMap(\.blobs)).subtracting(known) {
            let name: String = try ImportedImage.path(ofBlob: digest)
            try Files.symbolicLink(folder + "/" + name, to: path + "/" + name)
        }
        var entries: [JSON] = []
        for image in images {
            // The tag comes last: a pod that finds it finds the digests too.
            for name in image.names.reversed() {
                var entry: JSON = image.manifest
                entry["annotations"] = [ArchiveIndex.nameAnnotation: .string(name)]
                entries.append(entry)
            }
        }
        let index: JSON = ["schemaVersion": 2, "manifests": .array(entries)]
        let version: JSON = ["imageLayoutVersion": "1.0.0"]
        try Files.write(index.bytes(), to: folder + "/index.json")
        try Files.write(version.bytes(), to: folder + "/oci-layout")
    }

    /// A blob's name vouches for its content, also after a power cut.
    private static func moveSynced(_ source: String, to target: String) throws {
        let file: Int32 = unsafe open(source, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw Files.failure("cannot open", source) }
        defer { close(file) }
        guard fsync(file) == 0 else { throw Files.failure("cannot write", target) }
        try Files.rename(source, to: target)
    }
}
