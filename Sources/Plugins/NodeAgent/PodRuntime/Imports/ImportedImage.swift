import Basics
package import Documents
import Host

/// One name that `martlet image import` gave to an image of this host's platform.
package struct ImportedImage: Sendable, Hashable {
    /// In full, with a tag or with a digest.
    package let name: String
    /// The digest of its configuration, by which a runtime knows it.
    package let id: String
    /// The OCI descriptor of its manifest.
    package let manifest: JSON
    /// Names of the form `REPOSITORY@DIGEST` that also lead to it.
    package var digestNames: [String]
    /// The digests of the manifest, the configuration and the layers.
    package let blobs: [String]
    /// The other names that the same import gave to this image.
    package var importedWith: [String] = []

    package init(name: String, id: String, manifest: JSON, digestNames: [String], blobs: [String]) {
        (self.name, self.id, self.manifest) = (name, id, manifest)
        (self.digestNames, self.blobs) = (digestNames, blobs)
    }

    package var names: [String] { [name] + Set(digestNames).subtracting([name]).sorted() }

    /// Whether one import gave both names to one image, and no later import has taken either.
    package func cameWith(_ other: ImportedImage) -> Bool {
        id == other.id && importedWith.contains(other.name) && other.importedWith.contains(name)
    }

    /// Where an OCI layout has a blob. Throws for a text that is no digest, and so no safe path.
    static func path(ofBlob digest: String) throws -> String {
        let hex: Substring = digest.dropFirst("sha256:".count)
        guard digest.hasPrefix("sha256:"), hex.utf8.count == 64, hex.allSatisfy(\.isHexDigit) else {
            throw HostError("\"\(digest.prefix(100))\" is not a SHA-256 digest")
        }
        return "blobs/sha256/" + hex
    }
}

/// The file of a list of them. See docs/internals/formats/imported-images.md.
extension ImportedImage {
    private static let formatVersion: Int64 = 1

    /// Empty only if the list is empty or there is no such file. Blocking.
    static func readList(_ path: String) throws -> [ImportedImage] {
        guard let text: String = try Files.readTextIfPresent(path) else { return [] }
        let damage = HostError(
            "\(path) is damaged or newer than this martlet; delete it, and import the images again")
        guard let json = try? JSON.parse(text), json["format"]?.intValue == formatVersion,
            let images: [JSON] = json["images"]?.arrayValue
        else { throw damage }
        return try images.map { image in
            guard let name = image["name"]?.stringValue, let id = image["id"]?.stringValue,
                let manifest: JSON = image["manifest"], let blobs = image["blobs"]?.arrayValue,
                let digestNames = image["digestNames"]?.arrayValue
            else { throw damage }
            var result = ImportedImage(
                name: name, id: id, manifest: manifest,
                digestNames: digestNames.compactMap(\.stringValue),
                blobs: blobs.compactMap(\.stringValue))
            result.importedWith = image["importedWith"]?.elements.compactMap(\.stringValue) ?? []
            return result
        }
    }

    /// Durable when it returns. Blocking.
    static func writeList(_ images: [ImportedImage], to path: String) throws {
        let entries: [JSON] = images.map { image in
            [
                "name": .string(image.name), "id": .string(image.id), "manifest": image.manifest,
                "digestNames": .array(image.digestNames.map(JSON.string)),
                "importedWith": .array(image.importedWith.map(JSON.string)),
                "blobs": .array(image.blobs.map(JSON.string)),
            ]
        }
        let json: JSON = ["format": .integer(formatVersion), "images": .array(entries)]
        try Files.save(path, json.bytes() + [0x0a], mode: 0o600)
    }
}
