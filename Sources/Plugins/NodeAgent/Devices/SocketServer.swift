import DriverClient
import Glibc
import HTTP
import Host
import PodRuntime

extension DriverHost {
    /// Serves gRPC on `kubelet.sock` in a folder of the kubelet root, until the task is cancelled.
    func serve(_ router: GRPCRouter, in name: String) async {
        let folder: String = root + "/" + name
        do {
            // A socket's address holds 107 bytes, so the folder is named by a descriptor.
            let descriptor: Int32 = try await runtime.blocking {
                try Files.makeDirectories(folder, mode: 0o750)
                return unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
            }
            defer { close(descriptor) }
            var limits = HTTPLimits()
            (limits.connectionsMax, limits.drainSeconds) = (256, 0)
            let server: HTTPServer = try await HTTPServer.start(
                host: "", port: 0, unixPath: "/proc/self/fd/\(descriptor)/kubelet.sock",
                group: runtime.group, limits: limits, handler: router)
            await Watched(false).wait { $0 }
            await server.stop()
        } catch {
            warn(nil, "FailedPluginRegistration", "cannot serve \(folder)/kubelet.sock: \(error)")
        }
    }
}
