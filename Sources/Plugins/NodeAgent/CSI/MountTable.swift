import Host

/// The mount points of this process. Reading them never touches a file system, which could hang.
enum MountTable {
    /// Blocking.
    static func contains(_ path: String) throws -> Bool {
        var escaped: String = path
        for (plain, code) in [("\\", "134"), (" ", "040"), ("\t", "011"), ("\n", "012")] {
            escaped = escaped.replacing(plain, with: "\\" + code)
        }
        let lines: [ArraySlice<UInt8>] = try Files.read("/proc/self/mountinfo", bytesMax: .max)
            .split(separator: 0x0a)
        return lines.contains { line in
            line.split(separator: 0x20, maxSplits: 5).dropFirst(4).first?
                .elementsEqual(escaped.utf8) == true
        }
    }
}
