import Basics
import Host
import HostFiles
import HostPlan
import PodRuntime
import Stalls
import Supervisor

/// Whether this host's processes run and make progress.
extension ClusterHealth {
    func processes(_ running: RunningSupervisor) throws -> String {
        let names: [String] = try wantedProcesses().map(\.name)
        let missing: [String] = try names.filter { try folderInProc(of: $0) == nil }
        try require(none: missing.map { "\($0) is not running" } + stalls())
        return "\(names.joined(separator: ", ")) under process \(running.pid)"
    }

    /// Runs `ask`, but gives up after five seconds if this host's server is stalled. The timeouts
    /// of all checks would otherwise hold that verdict back for over a minute.
    func unlessServerStalls<Value: Sendable>(_ ask: @escaping @Sendable () async throws -> Value)
        async throws -> Value
    {
        let isStalled: Watched<Bool> = Watched(false)
        let watching: Task<Void, any Error> = Task {
            repeat { try await Task.sleep(for: .seconds(5)) } while try !hasStalledServer()
            isStalled.update { $0 = true }
        }
        defer { watching.cancel() }
        do { return try await abandonable(when: isStalled, ask) } catch {
            throw isStalled.value ? HostError("no answer, and a server is stalled") : error
        }
    }

    private func hasStalledServer() throws -> Bool {
        let servers: [HostProcess] = try wantedProcesses().filter(\.role.isServer)
        return try stalls().contains { stall in servers.contains { stall.hasPrefix($0.name) } }
    }

    private func wantedProcesses() throws -> [HostProcess] {
        HostProcess.all(layout, host, runtime: try hostFiles.runtime.kind)
    }

    private func folderInProc(of name: String) throws -> String? {
        let text: String = try Files.readTextIfPresent(directory.pidPath(name)) ?? ""
        let pid: String = text.filter(\.isNumber)
        return !pid.isEmpty && Files.exists("/proc/\(pid)") ? "/proc/\(pid)" : nil
    }

    /// The supervisor is found as the processes' parent, because the lock of a rootless cluster is
    /// held by another process, outside its namespaces.
    private func stalls() throws -> [String] {
        let lines: [Substring] = try wantedProcesses().compactMap { try folderInProc(of: $0.name) }
            .flatMap { Files.kernelText($0 + "/status")?.split(separator: "\n") ?? [] }
        let parent: Substring? = lines.first { $0.hasPrefix("PPid:\t") }?.dropFirst(6)
        guard let path: String = parent.flatMap({ Int32($0) }).flatMap(StallSheet.path) else {
            return []
        }
        return StallSheet.read(path, now: .now()) ?? []
    }
}
