import Basics
import Host

/// Tells the file systems that are mounted at different times apart. Device numbers cannot: they
/// change at a reboot.
struct MountPoints {
    /// In the kernel's order and with its escapes.
    private let mounts: [(point: Substring, type: Substring)]

    /// Blocking.
    init() throws {
        let table: Bytes = try Files.read("/proc/self/mounts", bytesMax: .max)
        mounts = String(decoding: table, as: UTF8.self).split(separator: "\n").compactMap { line in
            let words: [Substring] = line.split(separator: " ", omittingEmptySubsequences: false)
            return words.count > 2 ? (words[1], words[2]) : nil
        }
    }

    /// The type and mount point of the file system that holds a folder. Blocking.
    func describe(_ folder: String) -> String? {
        guard var path: String = Files.resolved(folder) else { return nil }
        for (plain, code) in [("\\", "134"), (" ", "040"), ("\t", "011"), ("\n", "012")] {
            path = path.replacing(plain, with: "\\" + code)
        }
        // Of several mounts at one point, the last hides the others.
        return mounts.reversed().filter {
            $0.point == "/" || (path + "/").hasPrefix($0.point + "/")
        }
        .max { $0.point.count < $1.point.count }.map { "\($0.type) \($0.point)" }
    }
}
