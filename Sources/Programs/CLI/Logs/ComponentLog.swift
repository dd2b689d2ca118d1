import Host
package import HostFiles
import HostPlan

/// The log of one process of a host, under the name that `martlet logs` takes. Pure.
package struct ComponentLog: Sendable {
    package let name: String
    /// Relative to the data directory.
    package let path: String
    /// False for containerd, which is shown only if it is named.
    var isMartlet: Bool = true

    /// Those of the host's processes, by the names that `martlet status` shows.
    ///
    /// - Parameter hasSupervisorLog: only the supervisor of `martlet start` writes to a file.
    package static func all(of host: StoredHost, hasSupervisorLog: Bool) throws -> [ComponentLog] {
        let runtime: RuntimeSettings.Kind = try host.runtime.kind
        let processes = HostProcess.all(try host.layout, try host.joined, runtime: runtime)
        var logs: [ComponentLog] = []
        if hasSupervisorLog { logs.append(ComponentLog(name: "supervisor", path: "up.log")) }
        logs += processes.map { ComponentLog(name: $0.name, path: $0.logPath) }
        for agent in processes where agent.role == .agent && runtime == .containerd {
            let path: String = Files.folder(of: agent.logPath) + "/containerd.log"
            logs.append(
                ComponentLog(name: agent.name + "/containerd", path: path, isMartlet: false))
        }
        return logs
    }

    /// For a data directory whose files no longer say which processes it has.
    ///
    /// - Parameter folders: the names of the folders in it.
    package static func found(in folders: [String], exists: (String) -> Bool) -> [ComponentLog] {
        let own: [ComponentLog] = folders.flatMap { folder in
            ["server", "agent", "network"].map {
                ComponentLog(name: folder, path: "\(folder)/\($0).log")
            } + [
                ComponentLog(
                    name: folder + "/containerd", path: folder + "/containerd.log", isMartlet: false
                )
            ]
        }
        return ([ComponentLog(name: "supervisor", path: "up.log")] + own).filter { exists($0.path) }
    }

    /// The one of that name, or without a name all of Martlet's. The error lists the names.
    package static func select(_ name: String?, among all: [ComponentLog]) throws -> [ComponentLog]
    {
        guard let name else { return all.filter(\.isMartlet) }
        if let found = all.first(where: { $0.name == name }) { return [found] }
        throw HostError(
            "the cluster has no component \"\(ChangeText.printable(name))\"; it has "
                + all.map(\.name).joined(separator: ", ") + ". For a pod, use `kubectl logs`")
    }
}
