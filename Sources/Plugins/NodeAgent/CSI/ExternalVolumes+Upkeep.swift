import AgentCore
import Basics
import Documents
import DriverClient
import HTTP
import Kinds
import Objects
import PodRuntime
import Resources
import Store
import Views
import Volumes

/// What a published CSI volume needs while its pod runs: expansion, republishing and statistics.
extension ExternalVolumes {
    private static let periodMilliseconds: UInt64 = 60_000

    struct Upkeep: Sendable {
        var task: Task<Void, Never>?
        var owesRepublish: Bool = false
        /// The volume's size on this node, if that is known.
        var size: Quantity?
    }

    /// Looks after a mounted volume until `endUpkeep`.
    func watch(_ use: VolumeUse, isNew: Bool) {
        upkeep.withLock { all in
            guard all[use.path] == nil else { return }
            let task = Task {
                guard let volume = CSIMount(use) else { return await self.measure(use.path) }
                await self.follow(volume, isNew: isNew)
            }
            let size = Quantity(use.claim?.status.path("capacity", "storage"))
            all[use.path] = Upkeep(task: task, size: size)
        }
    }

    func endUpkeep(of path: String) {
        upkeep.withLock { $0.removeValue(forKey: path) }?.task?.cancel()
        usages.withLock { $0[local(path)] = nil }
    }

    /// Runs until the task is cancelled. It looks each minute, and when the claim changes.
    /// A volume that is not new may have been published long ago, with tokens about to expire.
    private func follow(_ volume: CSIMount, isNew: Bool) async {
        var published: MonotonicTime? = isNew ? .now() : nil
        while !Task.isCancelled {
            guard let session = try? await session(for: volume, host.access),
                case let read = try? await readClaim(of: volume), read != nil || volume.isInline
            else {
                try? await Task.sleep(for: .seconds(5))
                continue
            }
            let age: UInt64 = published.map(MonotonicTime.now().milliseconds(since:)) ?? .max
            let republishes: Bool =
                age >= Self.periodMilliseconds && session.settings["requiresRepublish"] == true
            if republishes { published = .now() }
            let isDue: Bool = upkeep.withLock { all in
                if republishes { all[volume.target]?.owesRepublish = true }
                guard let claim = read.map({ ClaimExpansion($0.claim) }) else { return republishes }
                if Self.isDue(claim, session, since: all[volume.target]?.size) { return true }
                all[volume.target]?.size = claim.capacity
                return republishes
            }
            if isDue { onUpkeepDue(volume) }
            await measure(volume, session)
            await waitForChange(of: read?.claim, after: read?.revision ?? 0)
        }
    }

    /// Publishes the volume again and expands it, as far as either is due. A failure is an event.
    func maintain(_ volume: CSIMount, isNew: Bool, _ access: ObjectAccess) async {
        guard let session = try? await session(for: volume, isNew ? access : host.access) else {
            return
        }
        if isNew { return _ = await expandIfDue(volume, session, claim: volume.use.claim) }
        let state: Upkeep? = upkeep.withLock { all in
            defer { all[volume.target]?.owesRepublish = false }
            return all[volume.target]
        }
        if state?.owesRepublish == true { await republish(volume, session) }
        // Another pod's turn may have expanded the volume meanwhile.
        let claim: Object? = try? await readClaim(of: volume)?.claim
        if let size = await expandIfDue(volume, session, claim: claim, since: state?.size) {
            upkeep.withLock { $0[volume.target]?.size = size }
        }
    }

    private static func isDue(_ claim: ClaimExpansion, _ session: Session, since: Quantity?) -> Bool
    {
        claim.isPending
            || (session.details.capabilities.contains(.expansion)
                && claim.hasGrownElsewhere(since: since))
    }

    private func readClaim(of volume: CSIMount) async throws -> (claim: Object, revision: Int64)? {
        guard let key: Bytes = volume.use.claim?.key else { return nil }
        let response: RangeResponse = try await host.access.store.range(RangeRequest(.key(key)))
        return try response.keyValues.first.map { (try Object.decode($0), response.revision) }
    }

    private func waitForChange(of claim: Object?, after revision: Int64) async {
        let stream: (any WatchStream)? = claim.map {
            host.access.store.watch(WatchRequest(.key($0.key), startRevision: revision + 1))
        }
        defer { stream?.cancel() }
        let hasChanged = Watched(false)
        @Sendable func listen() {
            stream?.next(bytesMax: 1 << 20) { result in
                guard case .success(let batch) = result else { return }
                if batch.events.isEmpty { listen() } else { hasChanged.update { $0 = true } }
            }
        }
        listen()
        await hasChanged.wait(milliseconds: Self.periodMilliseconds) { $0 }
        // A failing expansion changes the claim itself.
        try? await Task.sleep(for: .milliseconds(500))
    }

    private func republish(_ volume: CSIMount, _ given: Session) async {
        guard let entry: Publication = ledger[volume.pod.uid][volume.target] else { return }
        do {
            var session: Session = given
            if entry.isAttached {
                session.attachment = try await attachment(of: volume, session)
            }
            try await callPublish(volume, session, staging: entry.staging)
        } catch {
            guard !Task.isCancelled else { return }
            host.warn(volume.pod.uid, "FailedMount", RuntimeError("FailedMount", error).message)
        }
    }

    private func measure(_ volume: CSIMount, _ session: Session) async {
        guard session.details.capabilities.contains(.statistics) else { return }
        var request = DriverVolumeRequest()
        (request.volumeID, request.path) = (volume.identity.handle, session.shown(volume.target))
        request.stagingPath = session.shown(ledger[volume.pod.uid][volume.target]?.staging ?? "")
        let answer: DriverVolumeStats? = try? await session.driver.call(
            CSIDrivers.service + "NodeGetVolumeStats", request, within: .seconds(30))
        guard let answer else { return }
        var usage = FileSystemUsage()
        for part in answer.usage {
            let supply = Supply(capacity: max(0, part.total), available: max(0, part.available))
            if part.unit == 1 { (usage.bytes, usage.used.bytes) = (supply, max(0, part.used)) }
            if part.unit == 2 { (usage.inodes, usage.used.inodes) = (supply, max(0, part.used)) }
        }
        usages.withLock { [usage] in $0[local(volume.target)] = usage }
        guard answer.condition.abnormal else { return }
        let message: String = "Volume \(volume.use.name): \(answer.condition.text)"
        host.warn(volume.pod.uid, "VolumeConditionAbnormal", message)
    }

    /// Grows the volume on this node if its claim waits for that, or if another node has grown a
    /// shared volume beyond `since`. Returns the size that it now has here, if that is known.
    private func expandIfDue(
        _ volume: CSIMount, _ session: Session, claim: Object?, since: Quantity? = nil
    )
        async -> Quantity?
    {
        guard let claim, claim.uid == volume.use.claim?.uid else { return nil }
        let state = ClaimExpansion(claim)
        guard Self.isDue(state, session, since: since) else { return state.capacity }
        func edit(_ change: (inout ClaimExpansion) -> Void) async throws {
            guard state.isPending else { return }
            try await host.access.edit(claim.kind, namespace: claim.namespace, name: claim.name) {
                var latest = ClaimExpansion($0)
                if latest.isPending { change(&latest) }
                $0 = latest.claim
            }
        }
        do {
            let bound: Object = try await host.access.require(
                .persistentVolume, namespace: "", name: volume.use.sourceName)
            let size = Quantity(bound.spec.path("capacity", "storage")) ?? .zero
            try await edit { $0.begin() }
            var request = DriverExpandRequest()
            (request.volumeID, request.path) = (
                volume.identity.handle, session.shown(volume.target)
            )
            request.requiredBytes.value = size.value
            request.stagingPath = session.shown(
                ledger[volume.pod.uid][volume.target]?.staging ?? "")
            request.capability = volume.capability(for: session.details)
            request.secrets = try await secrets(volume.source.nodeExpandSecretRef, session)
            let _: DriverEmpty = try await session.driver.call(
                CSIDrivers.service + "NodeExpandVolume", request)
            try await edit { $0.finish(at: size) }
            return size
        } catch {
            guard !Task.isCancelled else { return nil }
            let message: String = RuntimeError("Error", error).message
            host.warn(volume.pod.uid, "FileSystemResizeFailed", message)
            if let error = error as? DriverError, error.isFinal {
                let isHopeless: Bool = error.code == .invalidArgument || error.code == .outOfRange
                try? await edit { $0.fail(message, isInfeasible: isHopeless, now: .now()) }
            }
            return nil
        }
    }
}
