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

/// Carries out the calls for volumes that another program provides: a CSI driver, or `mount.nfs`.
/// `Holdings` decides on them, and makes one at a time for each volume.
package final class ExternalVolumes: Sendable {
    /// Gets a ServiceAccount token that is bound to a pod.
    package typealias Tokens =
        @Sendable (_ pod: Object, _ audience: String, _ seconds: Int64?)
        async throws -> (text: String, expiry: WallTime)

    package let drivers: CSIDrivers
    let host: DriverHost
    let ledger: Ledger<Publication>
    let reporter: StorageReporter
    let tokens: Tokens
    /// The last known usage, by the mount's path on this host.
    let usages: Locked<[String: FileSystemUsage]> = Locked([:])
    /// The mounted volumes that are looked after, by their paths.
    let upkeep: Locked<[String: Upkeep]> = Locked([:])
    /// Asks for a turn for `DriverCall.maintain`.
    let onUpkeepDue: @Sendable (CSIMount) -> Void

    /// Blocking.
    package init(
        _ host: DriverHost, tokens: @escaping Tokens,
        onUpkeepDue: @escaping @Sendable (CSIMount) -> Void
    ) throws {
        (self.host, self.tokens, self.onUpkeepDue) = (host, tokens, onUpkeepDue)
        drivers = CSIDrivers(host)
        ledger = try Self.ledger(in: host.runtime.directory)
        reporter = StorageReporter(host, drivers, ledger)
    }

    private static func ledger(in nodeDirectory: String) throws -> Ledger<Publication> {
        try Ledger(directory: nodeDirectory + "/drivers/volumes")
    }

    /// Runs until the task is cancelled. `node` gives the Node as it was last read.
    package func run(node: @Sendable () -> Object?) async {
        await reporter.run(node: node)
        for entry in upkeep.withLock({ $0 }).values { entry.task?.cancel() }
    }

    /// What is on the disk, by pod uid and path.
    package var records: [String: [String: Publication]] { ledger.all }

    /// Whether the pod has a volume whose file system may not answer.
    package func hasMounts(_ pod: String) -> Bool { !ledger[pod].isEmpty }

    /// Whether the path is that of a volume mounted here, whose file system may not answer.
    package func owns(_ path: String, of pod: String) -> Bool {
        ledger[pod].keys.contains { local($0) == path }
    }

    /// What a volume's driver last reported; nil if it reports nothing.
    package func usage(at path: String) -> FileSystemUsage? { usages.withLock { $0[path] } }

    func local(_ path: String) -> String { host.root + "/" + path }

    func isMounted(_ path: String) async throws -> Bool {
        try await host.runtime.blocking { try MountTable().contains(self.local(path)) }
    }

    /// Makes one of the calls for volumes. `access` reads for the pod, and `isObsolete` ends those
    /// calls that only wait.
    package func perform(_ request: DriverRequest, access: ObjectAccess, isObsolete: Watched<Bool>)
        async -> Result<DriverAnswer, DriverFailure>
    {
        do {
            return .success(try await answer(request, access, isObsolete))
        } catch {
            var failure = DriverFailure(error)
            var place: String?
            switch request.call {
            case .stage(let volume): place = volume.staging
            case .unpublish(_, let path), .unstage(_, let path): place = path
            default: break
            }
            if let place { failure.isUnmounted = (try? await isMounted(place)) == false }
            return .failure(failure)
        }
    }

    private func answer(
        _ request: DriverRequest, _ access: ObjectAccess, _ isObsolete: Watched<Bool>
    )
        async throws -> DriverAnswer
    {
        let deadline: Duration? = request.call.deadline
        func attached(_ volume: CSIMount) async throws -> Session {
            var found: Session = try await session(for: volume, access)
            found.attachment = request.attachment
            return found
        }
        switch request.call {
        case .saveMount(let entry, let path, let owner): try await save(entry, path, owner)
        case .findMounts(let paths): return .mounted(try await mounted(among: paths))
        case .describeDriver(let volume):
            return try await abandonable(after: deadline, when: isObsolete) {
                try await self.describe(volume, access)
            }
        case .awaitAttachment(let volume, let trustsSaved):
            return try await abandonable(after: deadline, when: isObsolete) {
                if !trustsSaved { try await self.reporter.reportVolumes() }
                let session: Session = try await self.session(for: volume, access)
                // The node's last read is kept either way, but only a server's answer counts.
                let found = try await self.attachment(of: volume, session)
                if trustsSaved { return .attached(found) }
                return .attached(try await self.attachment(of: volume, session.live(self.host)))
            }
        case .stage(let volume): try await stage(volume, attached(volume))
        case .publish(let volume, let staging):
            try await publish(volume, attached(volume), staging: staging)
        case .settle(let volume):
            try await abandonable(when: isObsolete) {
                try await self.settle(volume, self.session(for: volume, access))
            }
            return .mounted(try await mounted(among: [volume.target]))
        case .maintain(let volume, let isNew): await maintain(volume, isNew: isNew, access)
        case .watch(let use, let isNew): watch(use, isNew: isNew)
        case .unpublish(let volume, let path):
            try await undo("NodeUnpublishVolume", volume, at: path, for: request.pod)
        case .unstage(let volume, let path):
            try await undo("NodeUnstageVolume", volume, at: path, for: request.pod)
        case .mountNFS(let use):
            try await mountNFS(use, of: request.pod, within: deadline ?? .seconds(60))
        case .unmountNFS(let path): try await unmountNFS(at: path, of: request.pod)
        case .removeFolders(let path):
            try await host.runtime.blocking { self.removeFolders(of: path) }
        case .saveGrant, .saveClaim, .preferDevices, .allocate, .prepareClaim, .unprepareClaim:
            throw DriverError("not a call for a volume")
        }
        return .done
    }

    private func save(_ entry: Publication?, _ path: String, _ pod: String) async throws {
        if entry?.isLeaving != false { endUpkeep(of: path) }
        let wasAttached: Bool = ledger[pod][path]?.isAttached == true
        try await ledger.set(entry, key: path, pod: pod, on: host.runtime)
        if wasAttached, entry?.isAttached != true { drivers.changes.update { $0 += 1 } }
    }

    private func mounted(among paths: [String]) async throws -> Set<String> {
        try requireRoot()
        var found: Set<String> = []
        for path in paths where try await isMounted(path) { found.insert(path) }
        return found
    }

    func requireRoot() throws(DriverError) {
        guard host.runtime.isolation == .unprivileged else { return }
        throw DriverError("mounting needs a node agent that runs as root")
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
            _ = try await host.runtime.fileWork.run("the check of \(target)", of: pod) { _ in
                (Files.resolved(target), FileSystemUsage(at: target))
            }
        }
    }

    /// Removes a mount's place, and the folders above it that are then empty. It never descends,
    /// so it cannot reach a volume's data. Blocking.
    private func removeFolders(of path: String) {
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
