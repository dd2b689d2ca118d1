package import Basics

/// The mounts that this process sees. Reading them touches no file system, which could hang.
package struct MountTable: Sendable {
    package struct Entry: Sendable {
        /// The folder of the file system that the mount shows.
        package let root: String
        package let point: String
        /// As the kernel prints it: one word, with octal escapes.
        package let escapedPoint: String
        package let type: String
    }

    /// In the kernel's order: of several mounts at one point, the last hides the others.
    package let entries: [Entry]

    /// Reads the present table. Blocking.
    package init() throws(FileError) {
        self.init(mountinfo: try Files.read("/proc/self/mountinfo", bytesMax: .max))
    }

    package init(mountinfo: Bytes) {
        entries = mountinfo.split(separator: 0x0a).compactMap { line in
            let words = line.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
            // Any number of optional fields stand between the sixth and a dash.
            guard let type = words.dropFirst(6).drop(while: { $0 != "-" }).dropFirst().first
            else { return nil }
            return Entry(
                root: Self.unescaped(words[3]), point: Self.unescaped(words[4]),
                escapedPoint: words[4], type: type)
        }
    }

    /// Whether something is mounted at this path, which must be free of links.
    package func contains(_ path: String) -> Bool {
        entries.contains { $0.point.utf8.elementsEqual(path.utf8) }
    }

    /// The first mount inside a folder, whose path must be free of links.
    package func first(below folder: String) -> Entry? {
        entries.first { $0.point.utf8.starts(with: (folder + "/").utf8) }
    }

    /// The mount that holds this path, which must be free of links.
    package func holder(of path: String) -> Entry? {
        entries.reversed()
            .filter { $0.point == "/" || (path + "/").utf8.starts(with: ($0.point + "/").utf8) }
            .max { $0.point.utf8.count < $1.point.utf8.count }
    }

    private static func unescaped(_ word: String) -> String {
        let pieces = Bytes(word.utf8).split(separator: 0x5c, omittingEmptySubsequences: false)
        var plain = Bytes(pieces[0])
        for piece in pieces.dropFirst() {
            let code = UInt8(String(decoding: piece.prefix(3), as: UTF8.self), radix: 8)
            plain.append(code ?? 0x5c)
            plain += piece.dropFirst(code == nil ? 0 : 3)
        }
        return String(decoding: plain, as: UTF8.self)
    }
}
