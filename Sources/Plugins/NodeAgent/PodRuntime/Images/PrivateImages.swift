import Basics
import Crypto
package import Host

/// Remembers the credentials with which images were pulled, so that a pod without them cannot run a
/// private image that another pod has brought. An image without a record is open to all. Blocking.
/// See docs/internals/formats/node-files.md.
package final class PrivateImages: Sendable {
    private static let anyone: String = "*"
    private static let holdersMax: Int = 100

    private let directory: String
    /// How many pulls of each marker are under way. It also orders the changes of the files.
    private let pulls: Locked<[String: Int]> = Locked([:])

    package init(directory: String) { self.directory = directory }

    private func record(of id: String) -> String { directory + "/" + id.filter { $0 != "/" } }

    /// The runtime lists an image under its tag or under its digest, never under both at once.
    private func marker(of name: String) -> String {
        var text: String = name
        if let image = ImageReference(name) {
            let start = image.version.firstIndex(of: "@") ?? image.version.startIndex
            text = "\(image.registry)/\(image.repository)\(image.version[start...])"
        }
        return directory + "/pulling-" + Bytes(SHA256.hash(data: Bytes(text.utf8))).hex
    }

    /// The fingerprints of the logins that may use the image; nil if any pod may.
    package func holders(of image: RuntimeImage) throws(FileError) -> [String]? {
        // A marker goes after its record is written, so it has to be looked for first.
        var isPending: Bool = false
        for name in image.tags + image.digests where !isPending {
            isPending = try Files.isPresent(marker(of: name))
        }
        guard let text: String = try Files.readTextIfPresent(record(of: image.id)) else {
            return isPending ? [] : nil
        }
        let lines: [String] = text.split(separator: "\n").map(String.init)
        return lines.contains(Self.anyone) ? nil : lines
    }

    /// Call before a pull with a login. Until `endPull`, an image of this name without a record is
    /// open to nobody, also after a crash.
    package func beginPull(of name: String) throws(FileError) {
        let path: String = marker(of: name)
        try pulls.withLock { pulls throws(FileError) in
            try Files.makeDirectories(directory)
            try Files.replace(path, with: [], syncs: true)
            pulls[path, default: 0] += 1
        }
    }

    /// With `isAbandoned` the marker stays, because the runtime may still complete the pull.
    package func endPull(of name: String, isAbandoned: Bool) {
        let path: String = marker(of: name)
        pulls.withLock { pulls in
            let left: Int = (pulls[path] ?? 1) - 1
            pulls[path] = left > 0 ? left : nil
            if left == 0, !isAbandoned { Files.remove(path) }
        }
    }

    /// The registry has given the image to this login, or with nil to anyone.
    package func allow(_ login: RegistryLogin?, toUse id: String) throws(FileError) {
        let (path, line) = (record(of: id), login?.fingerprint ?? Self.anyone)
        try pulls.withLock { _ throws(FileError) in
            let old: [String] = (try Files.readTextIfPresent(path) ?? "").split(separator: "\n")
                .map(String.init)
            guard !old.contains(line), !old.contains(Self.anyone) else { return }
            let lines: [String] = old.suffix(Self.holdersMax - 1) + [line, ""]
            try Files.makeDirectories(directory)
            try Files.replace(path, with: Bytes(lines.joined(separator: "\n").utf8), syncs: true)
        }
    }

    /// The image has been removed.
    package func forget(_ id: String) { Files.remove(record(of: id)) }
}
