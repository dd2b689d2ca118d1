import Basics
import Documents
import Host
package import HostFiles

/// The folder of manifests that this server has applied before, kept in `manifests.json`.
///
/// Only from that folder can an object be said to have left.
package struct KnownFolder: Sendable, Equatable {
    /// What the absence of listed objects from a folder without errors means.
    package enum Absence: Equatable {
        /// They were taken out, and are to be deleted.
        case removed
        /// They came from another folder, or one that is being filled anew. They stay, unlisted.
        case foreign
        /// They may be in a part that is not mounted or not filled yet.
        case unclear(reason: String)
    }

    package let root: String
    /// Those that have had manifests.
    package let subfolders: Set<String>
    /// As `ManifestScan` has them.
    private let fileSystems: [String: String]
    /// Those seen without manifests, or on another file system, since every listed object was last
    /// accounted for. The empty name is the folder itself.
    private var vacated: Set<String> = []

    /// - Parameter earlier: the record to carry over, while listed objects are unaccounted for.
    package init(_ scan: ManifestScan, adding earlier: KnownFolder? = nil) {
        root = scan.root
        fileSystems = scan.fileSystems
        let carried: Set<String> = earlier?.root == scan.root ? earlier?.subfolders ?? [] : []
        subfolders = carried.union(scan.subfolders.filter(\.value).keys)
        if let earlier, earlier.root == root { vacated = earlier.noting([scan]).vacated }
    }

    /// The record with the folders that were empty, away or on another mount in any of the scans.
    package func noting(_ scans: [ManifestScan]) -> KnownFolder {
        var result: KnownFolder = self
        for scan in scans where scan.root == root {
            if scan.files.isEmpty { result.vacated.insert("") }
            // One that is not there was removed, unless it may be what could not be read.
            for name in subfolders where !(scan.subfolders[name] ?? scan.failures.isEmpty) {
                result.vacated.insert(name)
            }
            for (name, found) in scan.fileSystems where fileSystems[name] ?? found != found {
                result.vacated.insert(name)
            }
        }
        return result
    }

    /// Nil if there is no record, one that this release does not understand, or one that was copied
    /// from another data directory and so may speak of another machine's folder. Blocking.
    package init?(readFrom directory: DataDirectory) throws {
        guard let text = try Files.readTextIfPresent(Self.path(in: directory)),
            let json = try? JSON.parse(Bytes(text.utf8)), json["format"] == 1,
            json["inode"] == Self.inode(of: directory), let root = json["folder"]?.stringValue
        else { return nil }
        self.root = root
        subfolders = Set((json["subfolders"]?.elements ?? []).compactMap(\.stringValue))
        fileSystems = Dictionary(
            (json["fileSystems"]?.elements ?? []).map {
                ($0["name"]?.stringValue ?? "", $0["mount"]?.stringValue ?? "")
            },
            uniquingKeysWith: { first, _ in first })
        vacated = Set((json["vacated"]?.elements ?? []).compactMap(\.stringValue))
    }

    /// Blocking.
    package func write(to directory: DataDirectory) throws {
        let json: JSON = [
            "format": 1, "folder": .string(root), "inode": Self.inode(of: directory),
            "subfolders": .array(subfolders.sorted().map(JSON.string)),
            "fileSystems": .array(
                fileSystems.sorted { $0.key < $1.key }.map {
                    ["name": .string($0.key), "mount": .string($0.value)]
                }),
            "vacated": .array(vacated.sorted().map(JSON.string)),
        ]
        try Files.save(Self.path(in: directory), json.bytes() + [0x0a], mode: 0o600)
    }

    /// Without the device, whose number can change at a reboot.
    private static func inode(of directory: DataDirectory) -> JSON {
        .string(Files.identity(directory.path)?.last.map { String($0) } ?? "")
    }

    private static func path(in directory: DataDirectory) -> String {
        directory.path + "/manifests.json"
    }

    package static func absence(from scan: ManifestScan, known: KnownFolder?) -> Absence {
        guard !scan.files.isEmpty else {
            return .unclear(reason: "\(scan.root) holds no manifests")
        }
        guard let known, known.root == scan.root else { return .foreign }
        if let empty = known.subfolders.sorted().first(where: { scan.subfolders[$0] == false }) {
            let advice: String = "remove it to delete its objects"
            return .unclear(reason: "\(scan.root)/\(empty) has lost all its manifests; \(advice)")
        }
        // Nothing tells when a copy into an empty folder is finished. An empty list is meant.
        let isRefilled: Bool = known.vacated.contains { $0.isEmpty || scan.subfolders[$0] == true }
        return isRefilled && !scan.parse().objects.isEmpty ? .foreign : .removed
    }
}
