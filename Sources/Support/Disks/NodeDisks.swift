import Basics
import Glibc
public import Host

/// Where a node keeps its files, and the thresholds at which it evicts pods. Its agent saves this
/// for the host's other processes; see docs/internals/formats/pod-state.md.
public struct NodeDisks: Sendable, Hashable {
    /// The hard and soft thresholds of one kind of file system.
    public struct Thresholds: Sendable, Hashable {
        public var bytes: [Threshold]
        public var files: [Threshold]

        public init(bytes: [Threshold], files: [Threshold]) {
            self.bytes = bytes
            self.files = files
        }
    }

    private static let fileName: String = "/disk-thresholds"
    private static let header: String = "format 1"
    /// Begins the last entry, a path that may hold any character.
    private static let pathMark: String = "\nimages "

    public let directory: String
    public var imageDirectory: String
    /// For the node's directory and its volumes.
    public var node: Thresholds = Thresholds(bytes: [.diskBytes], files: [.diskFiles])
    public var images: Thresholds = Thresholds(bytes: [.diskBytes], files: [])

    /// A node with the default thresholds.
    public init(directory: String) {
        self.directory = directory
        imageDirectory = directory
    }

    /// What the agent saved in `directory`; the defaults if it has saved nothing. Blocking.
    public init(savedIn directory: String) throws(FileError) {
        self.init(directory: directory)
        let path: String = directory + Self.fileName
        guard let text = try Files.readTextIfPresent(path) else { return }
        let malformed = FileError(operation: "parse", path: path, code: EBADMSG)
        guard let mark = text.firstRange(of: Self.pathMark) else { throw malformed }
        imageDirectory = String(text[mark.upperBound...])
        let lines: [Substring] = text[..<mark.lowerBound].split(separator: "\n")
        guard lines.first == Self.header[...] else { throw malformed }
        (node, images) = (Thresholds(bytes: [], files: []), Thresholds(bytes: [], files: []))
        for line in lines.dropFirst() {
            let words: [Substring] = line.split(separator: " ")
            guard words.count == 3 else { throw malformed }
            let threshold = Threshold(amount: Int64(words[1]), percent: Double(words[2]))
            guard threshold != Threshold() else { throw malformed }
            switch words[0] {
            case "nodefs.available": node.bytes.append(threshold)
            case "nodefs.inodesFree": node.files.append(threshold)
            case "imagefs.available": images.bytes.append(threshold)
            case "imagefs.inodesFree": images.files.append(threshold)
            default: throw malformed
            }
        }
    }

    public var volumeDirectory: String { directory + "/storage" }

    /// Replaces the saved description, whole or not at all. Blocking.
    public func save() throws(FileError) {
        let signals: KeyValuePairs<String, [Threshold]> = [
            "nodefs.available": node.bytes, "nodefs.inodesFree": node.files,
            "imagefs.available": images.bytes, "imagefs.inodesFree": images.files,
        ]
        var text: String = Self.header
        for (signal, thresholds) in signals {
            for threshold in thresholds {
                let amount: String = threshold.amount?.description ?? "-"
                text += "\n\(signal) \(amount) \(threshold.percent?.description ?? "-")"
            }
        }
        text += Self.pathMark + imageDirectory
        try Files.replace(directory + Self.fileName, with: Bytes(text.utf8), syncs: true)
    }
}
