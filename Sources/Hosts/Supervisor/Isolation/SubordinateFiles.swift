import Basics
import Glibc
import Host
package import HostFiles
import Supervisor

/// Reaches the files that pods of a plain user's cluster wrote. On the host they belong to the
/// user's subordinate ids; only in a user namespace do they have the owners that the pods see.
package enum SubordinateFiles {
    /// Set for a command that `enter` has started again.
    private static let variable: String = "MARTLET_MAPPED_IDS"

    private static var hasEntered: Bool { unsafe getenv(variable) != nil }

    /// For such a cluster, runs this process's command again in a user namespace, and does not
    /// return. Its network, mounts and terminal stay the host's.
    package static func enter(for directory: DataDirectory) async throws {
        guard directory.isIsolated, !hasEntered else { return }
        try directory.requireOwnIsolation()
        guard geteuid() != 0 else { return }
        try await onThread {
            let program = try HostProgram.require("nsenter")
            let words =
                [program, "--user=/proc/self/fd/\(try openNamespace())", "--preserve-credentials"]
                + [try executablePath()] + CommandLine.arguments.dropFirst()
            unsafe setenv(variable, "1", 1)
            forgetSudo()
            try replaceProcess(with: words)
        }
    }

    /// The nodes' folders that a plain user's `rm -r` of a data directory has left. Blocking.
    package static func remains(in directory: DataDirectory) -> [String] {
        guard geteuid() != 0, !directory.hasLayout else { return [] }
        let names = (try? Files.directories(in: directory.path)) ?? []
        return names.filter { $0.wholeMatch(of: /node-[0-9]+/) != nil }.map(directory.nodePath)
            .filter { node in
                ["containerd", "storage", "pods"].contains { Files.exists("\(node)/\($0)") }
            }
    }

    /// Removes the folders of such a cluster that may hold those files. Blocking.
    package static func remove(in directory: DataDirectory) throws {
        guard geteuid() != 0, directory.isIsolated || !remains(in: directory).isEmpty else {
            return
        }
        let folders = try Files.directories(in: directory.path)
            .map { "\(directory.path)/\($0)" }.filter { $0 != directory.namespacesPath }
        try HostProgram.output(
            "rootlesskit", ["rm", "-rf", "--one-file-system"] + folders,
            within: HostProgram.bulkDeadline)
    }

    /// After `sudo -u`, the namespace's root would be taken for one that sudo has made.
    static func forgetSudo() {
        guard geteuid() != 0 else { return }
        for name in ["SUDO_UID", "SUDO_GID", "SUDO_USER"] { unsafe unsetenv(name) }
    }

    /// A descriptor of a new user namespace with the cluster's mapping. RootlessKit has ended by
    /// then, so it adds neither messages nor signals to the command's.
    private static func openNamespace() throws -> Int32 {
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0 else {
            throw Files.failure("cannot make", "a socket pair")
        }
        let script = "exec rootlesskit sh -c 'echo $$; exec cat' <&3 >&3 2>/dev/null"
        let holder = try TiedProcess(["sh", "-c", script], fourthDescriptor: ends[1])
        defer {
            close(ends[0])
            holder.wait()
        }
        var answer = pollfd(fd: ends[0], events: Int16(POLLIN), revents: 0)
        try holder.awaitNamespaces { unsafe poll(&answer, 1, 1_000) > 0 }
        var line = Bytes(repeating: 0, count: 16)
        let count = unsafe read(ends[0], &line, 16)
        guard let pid = Int32(String(decoding: line.prefix(max(0, count - 1)), as: UTF8.self))
        else {
            throw HostError(
                IsolationNeeds().examine().compactMap(\.problem).first
                    ?? "cannot make a user namespace; `rootlesskit true` says why")
        }
        let descriptor = unsafe open("/proc/\(pid)/ns/user", O_RDONLY)
        guard descriptor >= 0 else { throw Files.failure("cannot open", "/proc/\(pid)/ns/user") }
        return descriptor
    }
}
