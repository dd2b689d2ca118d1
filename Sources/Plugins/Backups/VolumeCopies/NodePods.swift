import AgentCore
import Basics
import Catalogue
import Documents
import Host
import Objects
import PodRuntime
import Resources

/// The pods of an agent, as a copy of their volumes needs them. All calls block.
struct NodePods: Sendable {
    struct Writers {
        var targets: [WriterPause.Target] = []
        /// By volume: which of its writers cannot be paused.
        var unpaused: [String: String] = [:]
    }

    let storage: String
    let runtime: any ContainerRuntime
    let pods: @Sendable () -> [Object]

    /// Those that have local volumes and a running container.
    func users() throws -> [VolumeUser] {
        var entries: [[UInt64]: String] = [:]
        for name in try Files.volumeNames(in: storage) {
            if let identity = Files.identity("\(storage)/\(name)") { entries[identity] = name }
        }
        return try pods().compactMap { pod in
            // A claim is a symbolic link in the pod's folder.
            let folder: String = runtime.volumeDirectory(sandbox: pod.uid)
            var links: [String: String] = [:]
            for name in try Files.entriesIfPresent(folder)
            where Files.linkTarget("\(folder)/\(name)") != nil {
                links[name] = Files.identity("\(folder)/\(name)").flatMap { entries[$0] }
            }
            guard !links.isEmpty, try !running(in: pod.uid).isEmpty else { return nil }
            return VolumeUser(pod: pod.json, links: links)
        }
    }

    /// Pods come and go during a backup, so each step asks again.
    func users(of group: [String]) throws -> [VolumeUser] { try users().using(group) }

    /// The running containers that may write to the users' volumes.
    ///
    /// - Parameter mappers: by volume, the processes that have mapped a file of it for writing.
    func writers(among users: [VolumeUser], mappers: [String: Set<Int32>]) throws -> Writers {
        var writers = Writers()
        var strangers = Set(mappers.values.joined())
        for user in users {
            for container in try running(in: user.uid) {
                guard
                    let written = user.containers.first(where: { $0.name == container.name })?
                        .written,
                    !written.isEmpty
                else { continue }
                if let target: WriterPause.Target = try target(for: container) {
                    writers.targets.append(target)
                    strangers.subtract(target.members(among: strangers))
                } else if try !hasEnded(container) {
                    for name in written {
                        writers.unpaused[name] =
                            "\(VolumeOutcome.unpausedWriter): the process of container"
                            + " \(container.name) in pod \(user.name) was not found"
                    }
                }
            }
        }
        // A process that has ended since has no root directory.
        for pid in strangers where Files.linkTarget("/proc/\(pid)/root") != nil {
            for (name, pids) in mappers where pids.contains(pid) {
                writers.unpaused[name] =
                    "\(VolumeOutcome.unpausedWriter): process \(pid) maps one of its files, and is"
                    + " in no container that mounts the claim"
            }
        }
        return writers
    }

    private func target(for container: RuntimeContainer) throws -> WriterPause.Target? {
        guard let process = try blockOn({ await runtime.process(of: container) }) else {
            return nil
        }
        if let file: String = process.cgroup?.freezerFile, try Files.isPresent(file) {
            return .freezer(file)
        }
        return try Files.isPresent("/proc/\(process.id)") ? .processes(process.id) : nil
    }

    /// The runtime learns of an exit a moment after the process is gone.
    private func hasEnded(_ container: RuntimeContainer) throws -> Bool {
        try blockOn {
            await interruptible {
                await runtime.waitForExit(container.id)
            } by: {
                try? await Task.sleep(for: .seconds(2))
            }
            return await runtime.containerStatus(container.id)?.state != .running
        }
    }

    /// Nil if the command succeeded, or else what went wrong.
    func run(_ hook: VolumeUser.Hook) -> String? {
        let subject: String = "the command of pod \(hook.pod) \(hook.moment) the copy"
        do {
            guard
                let id = try running(in: hook.sandbox).last(where: { $0.name == hook.container })?
                    .id
            else { return "\(subject) did not run: its container is not running" }
            let result: ExecResult = try blockOn {
                try await runtime.execSync(
                    id, command: hook.command,
                    timeoutMilliseconds: UInt64(clamping: max(1, hook.timeout.wholeMilliseconds)))
            }
            if result.hasTimedOut { return "\(subject) timed out" }
            // Its output may hold secrets, and the list is shown to more people than the volume.
            return result.code == 0 ? nil : "\(subject) exited with \(result.code)"
        } catch {
            return "\(subject) failed: " + "\(error)".prefix(200)
        }
    }

    private func running(in sandbox: String) throws -> [RuntimeContainer] {
        try blockOn { await runtime.listContainers(sandbox: sandbox) }
            .filter { $0.state == .running }
    }
}
