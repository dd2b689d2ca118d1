import Basics
import Glibc
import Host

/// A file named `lock` that a supervisor has open, as /proc shows it.
struct HeldLock {
    let pid: pid_t
    /// The command line, of at least two words.
    let words: [Substring]
    let identity: [UInt64]?
    private let target: String

    private static let localVerbs: [Substring] = ["up", "supervisor-process"]

    var isOfLocalCluster: Bool { Self.localVerbs.contains(words[1]) }

    var folder: String { Files.folder(of: target) }

    static func all() -> [HeldLock] {
        Files.kernelEntries("/proc").compactMap { pid_t($0) }.flatMap { pid -> [HeldLock] in
            let words = (Files.kernelText("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
            guard words.count > 1, (localVerbs + ["server", "agent"]).contains(words[1]) else {
                return []
            }
            return Files.kernelEntries("/proc/\(pid)/fd").compactMap { name in
                let link = "/proc/\(pid)/fd/\(name)"
                guard let target = Files.linkTarget(link),
                    target.hasSuffix("/lock") || target.hasSuffix("/lock (deleted)")
                else { return nil }
                return HeldLock(
                    pid: pid, words: words, identity: Files.identity(link), target: target)
            }
        }
    }

    /// Whether it was deleted in this directory, or a local cluster was started there.
    func wasIn(_ directory: String) -> Bool {
        var places = target.hasSuffix("/lock") ? [] : [folder]
        if isOfLocalCluster {
            let parts = words.flatMap { $0.split(separator: "=", maxSplits: 1) }
            let given = parts.drop { $0 != "--data-dir" }.dropFirst().first
            if let given, given.hasPrefix("/") { places.append(String(given)) }
        }
        return places.contains { Self.split($0) == Self.split(directory) } && sees(directory)
    }

    /// Whether the process is Martlet, and the path means to it what it means here. In a container
    /// it does not.
    func sees(_ path: String) -> Bool {
        let present = Self.split(path).present
        return Files.linkTarget("/proc/\(pid)/exe")?.contains("martlet") == true
            && Files.identity("/proc/\(pid)/root" + present) == Files.identity(present)
    }

    /// The part of a path that exists, without links, and the names after it.
    private static func split(_ path: String) -> (present: String, absent: [Substring]) {
        let names = path.split(separator: "/")
        for count in (0...names.count).reversed() {
            if let present = Files.resolved("/" + names[..<count].joined(separator: "/")) {
                return (present, Array(names[count...]))
            }
        }
        return ("/", names)
    }
}
