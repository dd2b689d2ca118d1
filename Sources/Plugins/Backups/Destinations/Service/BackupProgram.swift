import Host
import Stalls

/// What `/proc` shows of a program that a backup worker runs, or of one of its descendants.
struct BackupProgram {
    let pid: Int32
    /// That of the program which the worker has started.
    let name: String
    let threads: [KernelThread]
    /// By open TCP connection, the bytes that its peer has not acknowledged.
    private let sendQueues: [UInt64]

    /// This process's children with these names, and their descendants.
    static func all(named names: Set<String>, of own: [KernelThread]) -> [BackupProgram] {
        own.flatMap(\.children).flatMap { pid -> [BackupProgram] in
            guard let name: String = KernelThread(pid, of: pid)?.name, names.contains(name) else {
                return []
            }
            return tree(pid, name)
        }
    }

    private static func tree(_ pid: Int32, _ name: String) -> [BackupProgram] {
        let root = BackupProgram(
            pid: pid, name: name, threads: KernelThread.all(of: pid), sendQueues: sendQueues(pid))
        return [root] + root.threads.flatMap(\.children).flatMap { tree($0, name) }
    }

    var hasConnection: Bool { !sendQueues.isEmpty }

    /// If the kernel counts no bytes, any use of the CPU stands for them.
    var reading: StepProgress.Program {
        let running: UInt64 = threads.reduce(0) { $0 &+ $1.runningNanoseconds }
        let counts: [UInt64] = Self.rows("/proc/\(pid)/io").prefix(2)
            .compactMap { $0.last.flatMap { UInt64($0) } }
        return StepProgress.Program(
            bytes: counts.isEmpty ? running : counts.reduce(0, &+), runningNanoseconds: running,
            isRunnable: threads.contains(where: \.isRunnable), unsentBytes: sendQueues.reduce(0, &+)
        )
    }

    private static func sendQueues(_ pid: Int32) -> [UInt64] {
        let links: Set<String> = Set(
            Files.kernelEntries("/proc/\(pid)/fd").compactMap {
                Files.linkTarget("/proc/\(pid)/fd/\($0)")
            })
        guard links.contains(where: { $0.hasPrefix("socket:") }) else { return [] }
        // The fifth field is `tx_queue:rx_queue`, and the tenth is the socket's inode.
        return ["tcp", "tcp6"].flatMap { rows("/proc/\(pid)/net/\($0)") }
            .filter { $0.count > 9 && links.contains("socket:[\($0[9])]") }
            .compactMap { UInt64($0[4].prefix { $0 != ":" }, radix: 16) }
    }

    private static func rows(_ path: String) -> [[Substring]] {
        (Files.kernelText(path) ?? "").split(separator: "\n").map { $0.split(separator: " ") }
    }
}
