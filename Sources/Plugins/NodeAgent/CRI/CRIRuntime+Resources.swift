import CRI
import Documents
public import NodeResources

extension CRIRuntime {
    public var imageDirectory: String { state.value.imageDirectory ?? host.directory }

    public func process(of container: RuntimeContainer) async -> ContainerProcess? {
        let id: String = container.id
        if let known = state.value.processes[id] { return known }
        guard let info = try? await client.containerInfo(id),
            let number = (try? JSON.parse(Array(info.utf8)))?["pid"]?.intValue,
            let pid = Int32(exactly: number), let cgroup = Cgroup(container: id, process: pid)
        else { return nil }
        let process = ContainerProcess(id: pid, cgroup: cgroup)
        state.update { state in
            let containers: [String: RuntimeContainer] = state.containers
            state.processes = state.processes.filter { containers[$0.key]?.state == .running }
            state.processes[id] = process
        }
        return process
    }

    public func writableLayers(sandbox uid: String) async -> [String: DiskUsage] {
        var result: [String: DiskUsage] = [:]
        for stats in (try? await client.statistics(labels: mapping.selector(pod: uid))) ?? [] {
            result[stats.attributes.id] = DiskUsage(
                bytes: stats.writableLayer.usedBytes.value,
                inodes: stats.writableLayer.inodesUsed.value)
        }
        return result
    }
}
