import Backup
import Basics
import Host
import Settings

/// The backups that a node's waiting volumes come from. A later backup takes these copies while the
/// node is away, and has to say how old they are.
enum VolumeOrigins {
    static let fileName: String = "/.origins"
    private static let remark: String = "as restored from an earlier backup"

    /// Names a backup by its last path component and its time.
    static func describe(_ source: String, made: WallTime) -> String {
        "\(source.split(separator: "/").last ?? "") of \(made.rfc3339)"
    }

    /// The origin that the remark of a backup names for a copy that was waiting already then.
    static func inherited(from text: String?) -> String? {
        guard let text, let found = text.firstRange(of: remark + ", ") else { return nil }
        return String(text[found.upperBound...])
    }

    static func write(_ origins: [String: String], in folder: String) throws {
        try Files.replace(folder + fileName, with: try JoinCoding.encode(origins))
    }

    /// Reads waiting volumes. One whose origin is unknown is still saved, with a shorter remark.
    static func events(_ names: [String], in folder: String) -> VolumeEvent.Source {
        let origins: [String: String]? = try? JoinCoding.decode(Files.load(folder + fileName))
        return VolumeEvent.live(names, in: folder) { name in
            origins?[name].map { "\(remark), \($0)" } ?? remark
        }
    }
}
