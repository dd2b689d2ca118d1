import Host
package import HostFiles
import PodRuntime
package import Supervisor

/// The pods of a local cluster whose agents have ended without them, as after a crash.
package struct AbandonedPods: Sendable {
    private let directory: DataDirectory

    package init(_ directory: DataDirectory) { self.directory = directory }

    /// Ends them, unless the cluster has been started again, which adopts them.
    package func endIfStopped(notify: Notify) async throws {
        guard try await !nodes().isEmpty,
            let lock = try DirectoryLock(path: directory.lockPath, waitingMilliseconds: 0)
        else { return }
        defer { lock.release() }
        try await end(notify)
    }

    /// For a supervisor whose children have ended. A failure is a warning.
    package func endBlocking(notify: @escaping Notify) {
        do { try blockOn { try await end(notify) } } catch { notify(.warning("\(error)")) }
    }

    private func end(_ notify: Notify) async throws {
        // Reloaded: a supervisor calls this when it ends.
        let hostFiles: StoredHost = directory.load()
        var problems: [String] = []
        for node in try await nodes() {
            do {
                try await abandonable(after: .seconds(60)) {
                    try await AgentProcess(hostFiles: hostFiles, node: node).stopPods()
                }
                notify(.progress("ended the pods of \(node), whose agent was not running"))
            } catch {
                problems.append("the pods of \(node) may still be running: \(error)")
            }
        }
        guard problems.isEmpty else { throw HostError(problems.joined(separator: "; ")) }
    }

    /// The layout is not asked, because it may have lost a node since that node's agent ran.
    private func nodes() async throws -> [String] {
        try await onThread { [directory] in
            try Files.entriesIfPresent(directory.path).filter {
                try $0.hasPrefix("node-")
                    && AgentLock(nodeDirectory: "\(directory.path)/\($0)")
                        .isAbandoned(waitingMilliseconds: 2_000)
            }
        }
    }
}
