import Basics

/// Recent crashes, oldest first. See docs/internals/formats/crash-log.md.
struct CrashLog: Sendable {
    private static let linesMax: Int = 512

    private let lines: [String]
    /// The components that skip each subject.
    private(set) var skipped: [String: Set<String>] = [:]

    init(_ bytes: Bytes = []) {
        lines = bytes.split(separator: 0x0a).suffix(Self.linesMax).map {
            String(decoding: $0, as: UTF8.self)
        }
        // Crashes count across revisions: an object that changes and crashes again is skipped.
        var seen: Set<Substring> = []
        for line in lines {
            guard let space: String.Index = line.firstIndex(of: " "),
                let at: String.Index = line.lastIndex(of: "@"), !seen.insert(line[..<at]).inserted
            else { continue }
            skipped[String(line[space...].dropFirst()), default: []].insert(String(line[..<space]))
        }
    }

    var bytes: Bytes { lines.flatMap { Bytes($0.utf8) + [0x0a] } }

    /// Names one revision of an object, on one line.
    static func subject(key: Bytes, revision: Int64) -> String {
        let isPlain: Bool = key.allSatisfy { $0 >= 0x20 && $0 < 0x80 }
        let name: String = isPlain ? String(decoding: key, as: UTF8.self) : key.readable
        return name + ("@" + String(revision))
    }
}
