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

    /// Runs until the task is cancelled. It acts each minute, and when the claim changes.
    /// A volume that is not new may have been published long ago, with tokens about to expire.
    func maintain(_ volume: CSIMount, isNew: Bool) async {
        var published: MonotonicTime? = isNew ? .now() : nil
        var size: Quantity? = Quantity(volume.use.claim?.status.path("capacity", "storage"))
        while !Task.isCancelled {
            guard let session = try? await session(for: volume, host.access),
                case let read = try? await readClaim(of: volume), read != nil || volume.isInline
            else {
                try? await Task.sleep(for: .seconds(5))
                continue
            }
            let isDue: Bool =
                published.map(MonotonicTime.now().milliseconds(since:)) ?? .max
                >= Self.periodMilliseconds
            try? await turns.take(volume.identity.uniqueName) {
                if isDue, session.settings["requiresRepublish"] == true {
                    published = .now()
                    await republish(volume, session)
                }
                // Another pod's task may have expanded the volume meanwhile.
                let claim: Object? =
                    read.map { ClaimExpansion($0.claim).isPending } == true
                    ? try await readClaim(of: volume)?.claim : read?.claim
                size = await expandIfDue(volume, session, claim: claim, since: size) ?? size
            }
            await measure(volume, session)
            await waitForChange(of: read?.claim, after: read?.revision ?? 0)
        }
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
            CSIDrivers.service + "NodeGetVolumeStats", request, seconds: 30)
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
    @discardableResult
    func expandIfDue(_ volume: CSIMount, _ session: Session, claim: Object?, since: Quantity? = nil)
        async -> Quantity?
    {
        guard let claim, claim.uid == volume.use.claim?.uid else { return nil }
        let state = ClaimExpansion(claim)
        let canExpand: Bool = session.details.capabilities.contains(.expansion)
        guard state.isPending || (canExpand && state.hasGrownElsewhere(since: since)) else {
            return state.capacity
        }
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
