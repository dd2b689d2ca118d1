import Basics
import CRI
import Glibc
package import Host
package import HostFiles
import PodRuntime
import Supervisor

/// What serves a joined host's pods while its service restarts: the private containerd, which the
/// next agent adopts, and the old network process with only its DNS server and its API relay.
///
/// That process holds a lock on `network/serving.lock`, and ends once the file has been renamed.
package struct ServiceRestart: Sendable {
    /// Whether SIGHUP means that a service manager starts this host again at once.
    package static var isEnabled: Bool {
        unsafe getenv("MARTLET_RESTART_ON_SIGHUP").map { unsafe String(cString: $0) } == "1"
    }

    /// How long the old network process waits for a new one.
    private static let patienceMilliseconds: UInt64 = 60_000

    private let directory: DataDirectory
    private var serving: String { "\(directory.path)/\(DataDirectory.networkName)/serving.lock" }
    private var draining: String { "\(directory.path)/\(DataDirectory.networkName)/draining.lock" }

    package init(_ directory: DataDirectory) { self.directory = directory }

    package var hasPredecessor: Bool { Files.exists(serving) }

    /// Makes this process the one that the next network process relieves, until it exits.
    package func announce() throws(HostError) { _ = try DirectoryLock(path: serving) }

    /// Returns when this process is relieved or `isWanted` turns false. If the service has not come
    /// back in time, or the program is uninstalled, it also ends containerd.
    package func waitForRelief(program: String?, while isWanted: () -> Bool) async {
        let own: [UInt64]? = Files.identity(serving)
        let end = MonotonicTime.now().advanced(milliseconds: Self.patienceMilliseconds)
        var hasWaited: Bool = false
        while isWanted(), !hasWaited {
            guard own != nil, Files.identity(serving) == own else { return }
            try? await Task.sleep(for: .milliseconds(100))
            hasWaited = end <= .now() || program.map(Files.exists) == false
        }
        if Files.identity(serving) == own { relievePredecessor() }
        if hasWaited, RunningSupervisor(lockPath: directory.lockPath) == nil {
            await endContainerd()
        }
    }

    package func relievePredecessor() { try? Files.rename(serving, to: draining) }

    /// Returns when the old network process has exited, or after ten seconds.
    package func endPredecessor() async {
        relievePredecessor()
        for _ in 0..<200 where Files.exists(draining) {
            if let lock = try? DirectoryLock(path: draining) {
                Files.remove(draining)
                return lock.release()
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Ends what a restart has left running. Containers keep running. Call it only while no agent
    /// runs in the directory.
    package func endLeftovers() async {
        await endPredecessor()
        await endContainerd()
    }

    /// The same, but only while a restart waits for a service that has not come back.
    package func endAbandoned() async {
        if hasPredecessor { await endLeftovers() }
    }

    private func endContainerd() async {
        guard directory.isJoinedHost, let layout = try? directory.load().layout else { return }
        for node in layout.nodes {
            guard let id = try? RuntimeIdentity.of(node, in: directory, layout) else { continue }
            await Containerd.endLeftover(
                ContainerdFiles(nodeDirectory: directory.nodePath(node), clusterID: id))
        }
    }
}
