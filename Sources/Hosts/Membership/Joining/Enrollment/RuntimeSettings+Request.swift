import CRI
package import Host
package import HostFiles
import HostPlan
import PodRuntime
import Supervisor

extension RuntimeSettings {
    /// The settings for this start, checked against this machine.
    package static func resolve(_ request: Request, in hostFiles: StoredHost) throws(HostError)
        -> RuntimeSettings
    {
        let stored: RuntimeSettings = try hostFiles.runtime
        let settings: RuntimeSettings = stored.applying(request)
        try settings.checkFlags()
        try settings.checkMachine()
        do { _ = try RegistryRules(flags: settings.mirrors, file: settings.registries) } catch {
            throw HostError(
                "--registries: \(error)",
                remedy: request.registries == nil ? .forget("registries") : nil)
        }
        if settings.kind != stored.kind, try hasRunningPods(hostFiles) {
            throw HostError(
                "pods of the \(stored.kind) runtime may still be running; start the cluster"
                    + " without --runtime and stop it before you change the runtime")
        }
        return settings
    }

    private func checkMachine() throws(HostError) {
        if kind == .cri, !Files.exists(socketPath) {
            throw HostError("--container-runtime-endpoint: there is no socket \(socketPath)")
        }
        if kind == .containerd, let obstacle = Containerd.obstacle() {
            throw HostError("--runtime containerd: \(obstacle)")
        }
    }

    /// An orderly stop removes the link to containerd's socket, and the shims' sockets.
    package static func hasRunningPods(_ hostFiles: StoredHost) throws(HostError) -> Bool {
        guard hostFiles.hasLayout else { return false }
        for node in try hostFiles.layout.nodes {
            let path: String = hostFiles.directory.nodePath(node)
            let pods: [String] =
                Files.mayExist(path + "/pods") ? try Files.names(path + "/pods") : []
            let sockets: [String] = ["containerd.sock"] + pods.map { "pods/\($0)/shim.sock" }
            if sockets.contains(where: { Files.mayExist("\(path)/\($0)") }) {
                return true
            }
        }
        return false
    }
}
