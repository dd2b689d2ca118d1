import Host

/// The first process of a sandbox, as /proc shows it.
///
/// runc reports a start before it executes the image's program, so that start proves nothing about
/// the program. One that works goes to sleep at once, and stays so until the pod ends.
package struct SandboxProcess: Sendable {
    /// The kernel's `PF_FORKNOEXEC`, which is set until the process has executed a program.
    private static let beforeExec: UInt64 = 0x40

    private let pid: Int32

    /// Nil if the handler's shim has left no process id in the sandbox's bundle.
    init?(bundle: String) {
        guard let text: String = try? Files.readTextIfPresent(bundle + "/init.pid"),
            let pid = Int32(text.filter { !$0.isWhitespace })
        else { return nil }
        self.pid = pid
    }

    var hasSettled: Bool { Self.hasSettled(stat: Files.kernelText("/proc/\(pid)/stat") ?? "") }

    /// Whether the process with this `/proc/PID/stat` has executed its program and sleeps in it.
    package static func hasSettled(stat: String) -> Bool {
        // The command name ends at the last parenthesis, and may contain anything.
        guard let end: String.Index = stat.utf8.lastIndex(of: UInt8(ascii: ")")) else {
            return false
        }
        let fields: [Substring] = stat.utf8[end...].split(separator: 0x20).map { Substring($0) }
        guard fields.count > 7, let flags = UInt64(fields[7]) else { return false }
        return fields[1] == "S" && flags & beforeExec == 0
    }
}
