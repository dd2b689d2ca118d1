import Basics
import Host

/// What a replica has noted beside its keyspace file; docs/internals/formats/keyspace.md has the
/// bytes. A mark can raise a doubt. That the file is whole, only `KeyspaceAudit` can tell.
public enum KeyspaceMark: Sendable, Hashable {
    /// The file fits its replica's log, and may have served.
    case running
    /// The same, and a release that did not sync its commits has synced and closed it.
    case clean
    /// It has to be rebuilt, for this reason.
    case damaged(String)

    public static let fileName: String = "boot"

    /// Nil if the mark is missing or makes no sense.
    public static func read(directory: String) throws(KeyspaceError) -> KeyspaceMark? {
        guard let bytes = try Files.readIfPresent(directory + "/" + fileName) else { return nil }
        let lines: [Substring] = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        return switch lines.first?.split(separator: " ").first {
        case "running": .running
        case "clean": .clean
        case "damaged": .damaged(String(lines.dropFirst().first ?? "for no known reason"))
        default: nil
        }
    }

    /// Saves the mark durably. A reason becomes one line.
    public func write(directory: String) throws(KeyspaceError) {
        let text: String =
            switch self {
            case .running: "running\n"
            case .clean: "clean\n"
            case .damaged(let reason):
                "damaged\n\(reason.split(separator: "\n").joined(separator: " "))\n"
            }
        try Files.save(directory + "/" + Self.fileName, Bytes(text.utf8))
    }

    /// The reason, if the file has to be rebuilt.
    public var damage: String? {
        if case .damaged(let reason) = self { reason } else { nil }
    }
}
