import Basics
import Glibc
import Host
import HostFiles

extension PublishedPort {
    /// Has the RootlessKit around this process forward the ports to `target`. Blocking.
    static func open(_ ports: [PublishedPort], to target: IPAddress) throws {
        let socket = "/proc/\(getpid())/fd/\(NamespaceKeeper.folderDescriptor)/run/api.sock"
        // RootlessKit opens it only after it has started this process.
        for _ in 0..<1_000 where !Files.exists(socket) { usleep(10_000) }
        let forwards = ports.map {
            "\($0.onHost):\(target):\($0.port)/\($0.transport)\($0.address.isIPv6 ? 6 : 4)"
        }
        let result = try HostProgram.runBlocking(
            "rootlessctl", ["--socket", socket, "add-ports"] + forwards)
        guard result.status != 0 else { return }
        if let low = result.errorText.firstMatch(of: /privileged port ([0-9]+)/)?.1 {
            throw HostError(
                "only root may listen on port \(low), until you run"
                    + " `sudo sysctl -w net.ipv4.ip_unprivileged_port_start=\(low)`")
        }
        throw HostError(String(result.errorText.trimmingPrefix("error: ")))
    }
}
