import Glibc
import Host

/// Finds the ids of an isolated cluster's processes on the host, where its pid files are read.
package enum HostProcessID {
    /// The supervisor of such a cluster inherits this descriptor of the host's `/proc`.
    package static let procDescriptor: Int = 8

    /// In any other cluster, returns `child`.
    static func of(_ child: pid_t) -> pid_t {
        let proc = "/proc/self/fd/\(procDescriptor)"
        guard let own = Files.linkTarget(proc + "/self") else { return child }
        return Files.kernelEntries(proc).compactMap { pid_t($0) }.sorted(by: >).first { pid in
            let lines = Files.kernelText("\(proc)/\(pid)/status")?.split(separator: "\n") ?? []
            return lines.contains("PPid:\t\(own)")
                && lines.contains { $0.hasPrefix("NSpid:") && $0.hasSuffix("\t\(child)") }
        } ?? child
    }
}
