import AgentCore
import Basics
import CRIClient
import Documents
import Host
import Logging
import PodRuntime

extension CRIRuntime {
    public func emptyEndedLayers() async -> Set<String> {
        var ended: Set<String> = []
        for container in state.value.containers.values where await hasEnded(container) {
            ended.insert(container.id)
            guard let files: ContainerdFiles = daemon?.files else { continue }
            do {
                guard
                    let layer: String = try await images?.writableLayer(of: container.id, in: files)
                else { continue }
                try await host.blocking {
                    for name in try Files.entries(layer) { Files.remove("\(layer)/\(name)") }
                }
            } catch {
                log.warning(
                    "cannot free the files of the ended container \(container.id): \(error)")
            }
        }
        return ended
    }

    /// False if that is not certain.
    private func hasEnded(_ container: RuntimeContainer) async -> Bool {
        guard container.state == .running else { return container.hasEnded }
        // Another runtime's process ids may be those of another namespace.
        guard daemon != nil, let info: String = try? await client.containerInfo(container.id),
            let pid: Int64 = (try? JSON.parse(Array(info.utf8)))?["pid"]?.intValue, pid > 0
        else { return false }
        return !Files.exists("/proc/\(pid)")
    }
}
