package import AgentCore
package import Basics
import CMartlet
package import DriverClient
import Glibc
import Host
import Kinds
package import Objects
package import PodRuntime
package import Resources
package import Volumes

/// Mounts and unmounts the volumes that another program provides: a CSI driver, or `mount.nfs`.
package final class ExternalVolumes: Sendable {
    /// Gets a ServiceAccount token that is bound to a pod.
    package typealias Tokens =
        @Sendable (_ pod: Object, _ audience: String, _ seconds: Int64?)
        async throws -> (text: String, expiry: WallTime)

    /// Stands in the ledger for pods that are gone, and holds the volumes that are still staged.
    static let orphans: String = "unstaging"

    package let drivers: CSIDrivers
    let host: DriverHost
    let ledger: Ledger<Publication>
    let reporter: StorageReporter
    let tokens: Tokens
    /// Calls for one volume never overlap, as CSI demands.
    let turns: Turns = Turns()
    /// The last known usage, by the mount's path on this host.
    let usages: Locked<[String: FileSystemUsage]> = Locked([:])
    /// Counts the volumes that were left to `orphans`.
    let orphaned: Watched<Int> = Watched(0)
    /// The tasks that look after mounted volumes, by pod and path.
    private let upkeep: Locked<[String: [String: Task<Void, Never>]]> = Locked([:])

    /// Blocking.
    package init(_ host: DriverHost, tokens: @escaping Tokens) throws {
        self.host = host
        self.tokens = tokens
        drivers = CSIDrivers(host)
        ledger = try Self.ledger(in: host.runtime.directory)
        reporter = StorageReporter(host, drivers, ledger)
    }

    private static func ledger(in nodeDirectory: String) throws -> Ledger<Publication> {
        try Ledger(directory: nodeDirectory + "/drivers/volumes")
    }

    /// Runs until the task is cancelled. `node` gives the Node as it was last read.
    package func run(node: @Sendable () -> Object?) async {
        async let unstaging: Void = unstageOrphans()
        await reporter.run(node: node)
        await unstaging
        for task in upkeep.withLock({ $0 }).values.flatMap(\.values) { task.cancel() }
    }

    /// One volume that cannot be unstaged does not hold up another for longer than a call.
    private func unstageOrphans() async {
        var pause: UInt64 = 0
        while !Task.isCancelled {
            let seen: Int = orphaned.value
            for (path, entry) in ledger[Self.orphans] {
                do {
                    try await unmount(entry, at: path, of: Self.orphans)
                } catch {
                    guard !Task.isCancelled else { return }
                    host.warn(nil, "FailedUnmount", RuntimeError("Error", error).message)
                }
            }
            pause = ledger[Self.orphans].isEmpty ? 0 : min(max(pause * 2, 500), 60_000)
            await orphaned.wait(milliseconds: pause > 0 ? pause : 86_400_000) { $0 != seen }
        }
    }

    /// The pods that hold volumes, by uid.
    package var pods: Set<String> { Set(ledger.all.keys).subtracting([Self.orphans]) }

    /// Whether the path is that of a volume mounted here, whose file system may not answer.
    package func owns(_ path: String, of pod: String) -> Bool {
        ledger[pod].keys.contains { local($0) == path }
    }

    /// What a volume's driver last reported; nil if it reports nothing.
    package func usage(at path: String) -> FileSystemUsage? { usages.withLock { $0[path] } }

    func local(_ path: String) -> String { host.root + "/" + path }

    func save(_ entry: Publication?, _ path: String, _ pod: String) async throws {
        try await ledger.set(entry, key: path, pod: pod, on: host.runtime)
    }

    func isMounted(_ path: String) async throws -> Bool {
        try await host.runtime.blocking { try MountTable.contains(self.local(path)) }
    }

    /// Whether the volume is ready as far as the node can tell without its driver.
    func isReady(_ entry: Publication, at path: String) async throws -> Bool {
        guard entry.step == .done, entry.bootID == host.bootID else { return false }
        return entry.isMount ? try await isMounted(path) : true
    }

    /// Makes the volume available to its pod, and returns where it is. One that an earlier agent
    /// has mounted needs neither its driver nor a server. `access` reads for the pod.
    package func mount(_ use: VolumeUse, access: ObjectAccess) async -> Result<String, RuntimeError>
    {
        do {
            guard host.runtime.isolation != .unprivileged else {
                throw DriverError("mounting needs a node agent that runs as root")
            }
            guard let volume = CSIMount(use) else {
                let path: String = try await mountNFS(use)
                look(after: path, of: use.pod) { await self.measure(path) }
                return .success(local(path))
            }
            let isNew: Bool = try await turns.take(volume.identity.uniqueName) {
                try await publish(volume, access)
            }
            look(after: volume.target, of: use.pod) { await self.maintain(volume, isNew: isNew) }
            return .success(local(volume.target))
        } catch let error as RuntimeError where error.reason == RuntimeError.attachmentLimit {
            return .failure(error)
        } catch {
            let message: String = RuntimeError("FailedMount", error).message
            let subject: String = "MountVolume.SetUp failed for volume \"\(use.name)\""
            return .failure(RuntimeError("FailedMount", "\(subject) : \(message)"))
        }
    }

    private func look(
        after path: String, of pod: Object, _ body: @escaping @Sendable () async -> Void
    ) {
        upkeep.withLock { tasks in
            guard tasks[pod.uid]?[path] == nil else { return }
            tasks[pod.uid, default: [:]][path] = Task { await body() }
        }
    }

    /// Returns when the file systems of a pod's volumes answer. Call it before the agent's own
    /// threads touch them, or a dead server could hold up every pod of the node.
    package func awaitMounts(of pod: String) async throws {
        for (path, entry) in ledger[pod] {
            let target: String = local(path)
            let warning = Task { [host] in
                try await Task.sleep(for: .seconds(5))
                let source: String = entry.volume.map { "CSI driver \($0.driver)" } ?? "NFS"
                host.warn(pod, "SlowDriver", "\(source): the mount \(target) does not answer")
            }
            defer { warning.cancel() }
            _ = try await onOwnThread { (Files.resolved(target), FileSystemUsage(at: target)) }
        }
    }

    /// Unmounts a pod's volumes. Returns when that is done, or the task is cancelled.
    package func release(_ pod: String) async {
        let tasks: [String: Task<Void, Never>] =
            upkeep.withLock { $0.removeValue(forKey: pod) } ?? [:]
        for task in tasks.values { task.cancel() }
        for task in tasks.values { await task.value }
        await withDiscardingTaskGroup { group in
            for (path, entry) in ledger[pod] {
                group.addTask {
                    await self.host.persist(for: pod, reason: "FailedUnmount") {
                        try await self.unmount(entry, at: path, of: pod)
                    }
                }
            }
        }
    }

    private func unmount(_ entry: Publication, at path: String, of pod: String) async throws {
        try await turns.take(entry.volume?.uniqueName ?? path) {
            guard ledger[pod][path] != nil else { return }
            if let volume: CSIVolume = entry.volume {
                // From here on, no other pod may take the volume for staged.
                if var leaving: Publication = ledger[pod][path], !leaving.bootID.isEmpty {
                    leaving.bootID = ""
                    // A full disk must not keep a volume mounted.
                    try? await save(leaving, path, pod)
                }
                try await unpublish(volume, entry, at: path, of: pod)
            } else {
                try await unmountNFS(at: path)
            }
            try await host.runtime.blocking { self.removeFolders(of: path) }
            try await save(nil, path, pod)
        }
        usages.withLock { $0[local(path)] = nil }
        if entry.isAttached { drivers.changes.update { $0 += 1 } }
    }

    /// Removes a mount's place, and the folders above it that are then empty. It never descends,
    /// so it cannot reach a volume's data. Blocking.
    func removeFolders(of path: String) {
        var place: String = local(path)
        unsafe unlink(Files.folder(of: place) + "/vol_data.json")
        unsafe unlink(place)
        // Drivers mount folders down to `plugins/kubernetes.io/csi/DRIVER` into their pods.
        for _ in path.pathParts.dropFirst(path.hasPrefix("pods/") ? 1 : 4) {
            guard unsafe rmdir(place) == 0 || errno == ENOENT else { return }
            place = Files.folder(of: place)
        }
    }

    /// Detaches all mounts of a node whose pods have stopped, as a reboot would. The next agent
    /// mounts them again. Blocking.
    package static func dropMounts(nodeDirectory: String, kubeletRoot: String) throws {
        for entries in try ledger(in: nodeDirectory).all.values {
            for (path, entry) in entries {
                for place in [path, entry.staging] where !place.isEmpty {
                    unsafe martlet_unmount(kubeletRoot + "/" + place)
                }
            }
        }
    }
}
