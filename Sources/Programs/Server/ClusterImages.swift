import AgentCore
import Host
package import HostFiles
package import PodRuntime
import Restoring
package import Supervisor

/// Changes a data directory's imported images, together with those of its running nodes.
package struct ClusterImages: Sendable {
    let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    let library: ImageLibrary
    let notify: Notify

    package init(_ hostFiles: StoredHost, notify: @escaping Notify) {
        (self.hostFiles, self.notify) = (hostFiles, notify)
        library = ImageLibrary(dataDirectory: hostFiles.directory.path)
    }

    /// Gives every node the archive's images, in place of those with the same names. After a
    /// failure the former imports hold.
    ///
    /// - Parameter digestNames: further names, which count if the archive has a single image.
    package func importArchive(
        _ path: String, shownAs file: String, extraName: ImageReference?, digestNames: [String]
    ) async throws {
        try await library.hold(as: .command) {
            let former: [ImportedImage] = try await library.images()
            var new: [ImportedImage]
            do {
                new = try await library.receive(path, extraName: extraName)
                if Set(new.map(\.id)).count == 1 {
                    for index in new.indices { new[index].digestNames += digestNames }
                }
                if new.allSatisfy(former.contains), try await reportIfPresent(new) { return }
                try await LocalImages.onEveryNode(of: hostFiles) { [new] in try await $0.load(new) }
                let names = Set(new.map(\.name))
                try await library.keep(former.filter { !names.contains($0.name) } + new)
            } catch {
                // If this fails as well, the next import deletes the blobs.
                try? await library.keep(former)
                await followLibrary()
                throw HostError("cannot import \(file)", because: error)
            }
            await followLibrary()
            try await LocalImages.forEachStore(in: hostFiles) { nodes, _ in
                for image in new { notify(.progress("\(nodes): imported \(image.name)")) }
            }
        }
    }

    /// Whether every node has what an import from Docker or Podman would bring. It then reports
    /// that, and the engine need not save the image.
    ///
    /// - Parameter id: the digest of the configuration, or with Docker's containerd store that of
    ///   the manifest or the index.
    package func isUnchanged(_ names: [ImageReference], id: String, digestNames: [String])
        async throws -> Bool
    {
        var isUnchanged: Bool = false
        try await library.hold(as: .command) {
            let wanted = Set(names.map(\.description))
            let same: [ImportedImage] = try await library.images().filter { image in
                wanted.contains(image.name) && Set(digestNames).isSubset(of: image.names)
                    && (image.id == id || image.digestNames.contains { $0.hasSuffix("@" + id) })
            }
            guard !same.isEmpty, same.count == wanted.count else { return }
            isUnchanged = try await reportIfPresent(same)
        }
        return isUnchanged
    }

    /// False unless every node has all of these images of the library.
    private func reportIfPresent(_ images: [ImportedImage]) async throws -> Bool {
        var lines: [String] = []
        var isPresent: Bool = true
        try await LocalImages.forEachStore(in: hostFiles) { nodes, store in
            let imports = NodeImports(library, store, nodeDirectories: paths(of: nodes))
            if try await !imports.has(images) { isPresent = false }
            lines += images.map { "\(nodes): imported \($0.name) (unchanged)" }
        }
        guard isPresent else { return false }
        // A replaced image may have lost its last container since the last import.
        await followLibrary()
        for line in lines { notify(.progress(line)) }
        return true
    }

    /// Removes a name with the others that its import gave the image, or an image by its id, from
    /// the nodes and the library. Returns the imported names that went. Throws if absent.
    package func remove(_ name: String) async throws -> [String] {
        // No library is made where there is no cluster.
        try await LocalImages.forEachStore(in: hostFiles) { _, _ in }
        var removed: [String] = []
        try await library.hold(as: .command) {
            let former: [ImportedImage] = try await library.images()
            let named: ImportedImage? = former.first {
                $0.name == ImageReference(name)?.description
            }
            let others: [ImportedImage] = former.filter { named?.cameWith($0) == true }
            var kept: [ImportedImage] = former.filter { $0 != named && !others.contains($0) }
            let digests = Set(former.flatMap(\.digestNames)).subtracting(kept.flatMap(\.names))
            var isFound: Bool = named != nil
            try await LocalImages.forEachStore(in: hostFiles) { nodes, store in
                for other in others where try await store.find(other.name)?.id == other.id {
                    try await store.untag(other.name)
                    notify(.progress("\(nodes): removed \(other.name)"))
                }
                guard !name.isEmpty, let image: RuntimeImage = try await store.find(name),
                    try await store.remove(name)
                else { return }
                if let rest: RuntimeImage = try await store.find(image.id) {
                    for digest in digests.intersection(rest.digests) {
                        try await store.untag(digest)
                    }
                } else {
                    kept.removeAll { $0.id == image.id }
                    for path in paths(of: nodes) {
                        PrivateImages(nodeDirectory: path).forget(image.id)
                    }
                }
                isFound = true
                notify(.progress("\(nodes): removed \(name)"))
            }
            guard isFound else { throw HostError("no node has the image \(name)") }
            try await library.keep(kept)
            await followLibrary()
            removed = former.filter { !kept.contains($0) }.map(\.name)
        }
        return removed
    }

    /// What fails here concerns other images than the command's, so it is a warning.
    func followLibrary() async {
        do { try await LocalImages.onEveryNode(of: hostFiles) { try await $0.follow() } } catch {
            notify(.warning("\(error)"))
        }
    }

    private func paths(of nodes: String) -> [String] {
        nodes.split(separator: ",").map { directory.nodePath(String($0)) }
    }
}
