public import AgentCore
public import Documents
import Host
public import PodRuntime
public import Resources
import Volumes

extension ProcessRuntime {
    public var imageDirectory: String { host.directory }

    public func process(of container: RuntimeContainer) async -> ContainerProcess? {
        let path: String = folder(of: container) + "/state"
        let text: String = (try? await host.blocking { try Files.readTextIfPresent(path) }) ?? ""
        return Int32(text.trimmingPrefix("pid ").prefix { $0 != "\n" }).map {
            ContainerProcess(id: $0, cgroup: nil)
        }
    }

    public func writableLayers(sandboxes: [String]) async -> [String: DiskUsage] {
        var result: [String: DiskUsage] = [:]
        for id in sandboxes {
            for container in await listContainers(sandbox: id) where container.state == .running {
                let path: String = folder(of: container) + "/upper"
                result[container.id] = try? await host.blocking { VolumeTree.diskUsage(path) }
            }
        }
        return result
    }

    /// This runtime enforces no limits, so there is nothing to change.
    public func resize(_ pod: JSON, to resized: JSON) async {}

    private func folder(of container: RuntimeContainer) -> String {
        directory(container.sandbox).containerPath(
            PodDirectory.containerDirectory(name: container.name, attempt: container.attempt))
    }
}
