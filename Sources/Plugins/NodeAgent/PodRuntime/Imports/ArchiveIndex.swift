package import Documents
import Host

/// Finds the images for one architecture in an OCI index, which may list platforms that its archive
/// does not hold. Pure.
package struct ArchiveIndex {
    private struct Candidate {
        let manifest: JSON
        let id: String
        let blobs: [String]
        /// Of the manifest, and of the indexes above it.
        var digests: [String]
        let platform: String
    }

    static let nameAnnotation: String = "io.containerd.image.name"
    private static let tagAnnotation: String = "org.opencontainers.image.ref.name"
    private static let depthMax: Int = 8
    private static let descriptorsMax: Int = 10_000

    /// Those that run here, the best first.
    private let platforms: [String]
    private let document: (String) throws -> JSON?
    private let holds: (String) throws -> Bool
    private var descriptorsSeen: Int = 0

    /// Both functions take a digest. `document` returns nil for a blob that the archive lacks.
    package init(
        architecture: String, document: @escaping (String) throws -> JSON?,
        holds: @escaping (String) throws -> Bool
    ) {
        let narrower: String? = ["amd64": "386", "arm64": "arm"][architecture]
        platforms = [architecture, narrower].compactMap { $0 }.map { "linux/" + $0 }
        (self.document, self.holds) = (document, holds)
    }

    /// One image for each name among the index's `entries`, and one for `extraName`. Throws if
    /// there is no name, or one has no whole image that runs here.
    ///
    /// - Parameter repository: for an entry that has only a tag, unless there is an `extraName`.
    package mutating func images(
        in entries: [JSON], extraName: ImageReference?, repository: String
    ) throws -> [ImportedImage] {
        var groups: [ImageReference: [JSON]] = [:]
        for entry in entries {
            var name: String? = entry.path("annotations", Self.nameAnnotation)?.stringValue
            if name == nil, let tag = entry.path("annotations", Self.tagAnnotation)?.stringValue {
                let isWhole: Bool = tag.contains(where: "/:@".contains)
                name = isWhole ? tag : extraName == nil ? "\(repository):\(tag)" : nil
            }
            guard let name else { continue }
            guard let reference = ImageReference(name), !RegistryRules.isAlias(name) else {
                throw HostError("\"\(name.prefix(300))\" is not a valid image name")
            }
            groups[reference, default: []].append(entry)
        }
        if let extraName, groups[extraName] == nil { groups[extraName] = entries }
        guard !groups.isEmpty else {
            throw HostError("the archive names no image; give one with --tag")
        }
        if groups.keys.contains(where: { $0.description == BuiltInImages.sandbox }) {
            throw HostError(
                "\(BuiltInImages.sandbox) is the sandbox image, which each node builds for itself")
        }
        var images: [String: ImportedImage] = [:]
        for (name, group) in groups.sorted(by: { $0.key.description < $1.key.description }) {
            let found: ImportedImage = try image(name, among: group)
            images[found.name] = found
        }
        return images.values.sorted { $0.name < $1.name }
    }

    private mutating func image(_ name: ImageReference, among entries: [JSON]) throws
        -> ImportedImage
    {
        let all: [Candidate] = try candidates(in: entries, depth: 0)
        let fitting: [Candidate] = platforms.flatMap { platform in
            // A variant such as amd64/v3 needs more of the processor. An arm64 processor runs every
            // variant of arm, so there the newest is the best.
            all.filter { ($0.platform + "/").hasPrefix(platform + "/") }.sorted {
                platform == "linux/arm" ? $0.platform > $1.platform : $0.platform < $1.platform
            }
        }
        guard let best: Candidate = try fitting.first(where: { try $0.blobs.allSatisfy(holds) })
        else {
            let others: [String] = Set(all.map(\.platform)).subtracting(["unknown/unknown"])
                .sorted()
            guard fitting.isEmpty, !others.isEmpty else {
                throw HostError("the image \(name) is incomplete in the archive")
            }
            throw HostError(
                "the archive holds \(name) for \(others.joined(separator: ", ")), and this host"
                    + " needs \(platforms[0])")
        }
        // A runtime lists an image under its tag or under its digest, never under both at once.
        let parts: [Substring] = name.version.split(
            separator: "@", omittingEmptySubsequences: false)
        let digests: [String] = best.digests + parts.dropFirst().map(String.init)
        return ImportedImage(
            name: parts[0].isEmpty ? name.description : name.name + parts[0], id: best.id,
            manifest: best.manifest, digestNames: digests.map { "\(name.name)@\($0)" },
            blobs: best.blobs)
    }

    private mutating func candidates(in entries: [JSON], depth: Int) throws -> [Candidate] {
        descriptorsSeen += entries.count
        guard depth < Self.depthMax, descriptorsSeen <= Self.descriptorsMax else {
            throw HostError("the archive's index is too large or too deeply nested")
        }
        var found: [Candidate] = []
        for entry in entries {
            let digest: String = try Self.digest(of: entry)
            guard let content: JSON = try document(digest) else { continue }
            if let inner: [JSON] = content["manifests"]?.arrayValue {
                for var candidate in try candidates(in: inner, depth: depth + 1) {
                    candidate.digests.append(digest)
                    found.append(candidate)
                }
            } else if let id: String = try content["config"].map(Self.digest),
                let config: JSON = try document(id)
            {
                var manifest: JSON = [:]
                for key in ["mediaType", "digest", "size"] { manifest[key] = entry[key] }
                let layers: [String] = try (content["layers"]?.elements ?? []).map(Self.digest)
                found.append(
                    Candidate(
                        manifest: manifest, id: id, blobs: [digest, id] + layers, digests: [digest],
                        platform: platform(of: entry["platform"] ?? config)))
            }
        }
        return found
    }

    /// An image that states no architecture is taken to run anywhere.
    private func platform(of fields: JSON) -> String {
        guard let given = fields["architecture"]?.stringValue, !given.isEmpty else {
            return platforms[0]
        }
        let architecture: String = ["x86_64": "amd64", "aarch64": "arm64"][given] ?? given
        return [fields["os"]?.stringValue ?? "linux", architecture, fields["variant"]?.stringValue]
            .compactMap { $0 }.joined(separator: "/")
    }

    private static func digest(of descriptor: JSON) throws -> String {
        guard let digest: String = descriptor["digest"]?.stringValue else {
            throw HostError(
                "an index or a manifest of the archive has an entry without a digest")
        }
        return digest
    }
}
