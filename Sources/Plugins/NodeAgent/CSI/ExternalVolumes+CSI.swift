import AgentCore
import Basics
import Documents
import DriverClient
import HTTP
import Host
import Kinds
import Objects
import PodRuntime
import Store
import Views
import Volumes

/// The way of a CSI volume to its pod and back. The caller has the volume's turn.
extension ExternalVolumes {
    /// A driver, and what its CSIDriver and the volume's VolumeAttachment say.
    struct Session: Sendable {
        let driver: Driver
        let details: CSIDrivers.Details
        /// The CSIDriver's spec; null without one.
        let settings: JSON
        let access: ObjectAccess
        var attachment: [String: String] = [:]

        /// A path below the kubelet root as the driver knows it. The empty path stays empty.
        func shown(_ path: String) -> String { path.isEmpty ? "" : driver.root + "/" + path }
    }

    func session(for volume: CSIMount, _ access: ObjectAccess) async throws -> Session {
        let name: String = volume.identity.driver
        let (driver, details) = try await drivers.table.require(name, for: volume.pod.uid)
        let object: Object? = try await access.get(
            ResourceKind.csiDriver.key(namespace: "", name: name))
        return Session(
            driver: driver, details: details, settings: object?.spec ?? .null, access: access)
    }

    /// Returns false if the volume was published before.
    func publish(_ volume: CSIMount, _ access: ObjectAccess) async throws -> Bool {
        let (path, uid): (String, String) = (volume.target, volume.pod.uid)
        let known: Publication? = ledger[uid][path]
        guard known == nil || known?.volume == volume.identity else {
            throw DriverError("another volume of the pod is named \(volume.use.sourceName)")
        }
        if let known, try await isReady(known, at: path) { return false }
        if volume.use.spec.accessModes.contains("ReadWriteOncePod"), known == nil,
            pods.subtracting([uid]).contains(where: {
                ledger[$0].values.contains { $0.volume == volume.identity }
            })
        {
            throw DriverError(
                "volume uses the ReadWriteOncePod access mode and is already in use by another pod")
        }
        var session: Session = try await session(for: volume, access)
        let modes: [JSON] = session.settings["volumeLifecycleModes"]?.elements ?? ["Persistent"]
        guard modes.contains(.string(volume.mode)) else {
            throw DriverError(
                "the CSIDriver \(volume.identity.driver) lacks the mode \(volume.mode)")
        }
        var entry: Publication = known ?? Publication(volume: volume.identity)
        func begin(_ step: Publication.Step) async throws {
            // What an earlier attempt began must still be undone.
            if entry.step == .publish || entry.step == .done, step != .done { return }
            entry.step = step
            try await save(entry, path, uid)
        }
        if !volume.isInline, session.settings["attachRequired"] != false {
            if entry.step == .attach {
                entry.isAttached = true
                try await begin(.attach)
                try await reporter.reportVolumes()
            }
            session.attachment = try await attachment(of: volume, session)
        } else if entry.isAttached, entry.step == .attach {
            // The CSIDriver came after the pod, whose VolumeAttachment nobody will serve.
            entry.isAttached = false
            try await begin(.attach)
            drivers.changes.update { $0 += 1 }
        }
        if !volume.isInline, session.details.capabilities.contains(.stage) {
            entry.staging = volume.staging
            try await begin(.stage)
            do {
                try await stage(volume, session)
            } catch let error as DriverError where error.isFinal && entry.step == .stage {
                // The driver has done nothing, and must not be asked to undo it.
                if try await !isMounted(entry.staging) {
                    let place: String = exchange(&entry.staging, with: "")
                    try await begin(.attach)
                    if users(ofStaging: place) == 0 {
                        try await host.runtime.blocking { self.removeFolders(of: place) }
                    }
                }
                throw error
            }
        }
        try await begin(.publish)
        let (target, node): (String, String) = (local(path), host.nodeName)
        try await host.runtime.blocking {
            try Files.makeDirectories(Files.folder(of: target), mode: 0o750)
            if volume.isBlock { return }
            try Files.write(
                volume.description(node: node).bytes(),
                to: Files.folder(of: target) + "/vol_data.json", mode: 0o644)
        }
        try await callPublish(volume, session, staging: entry.staging)
        try await check(volume, session)
        (entry.bootID, entry.isMount) = (host.bootID, try await isMounted(path))
        try await begin(.done)
        // Some drivers can grow a volume only while no container uses it.
        await expandIfDue(volume, session, claim: volume.use.claim)
        return true
    }

    /// Waits until the volume is attached, and returns what the attacher has learnt.
    func attachment(of volume: CSIMount, _ session: Session) async throws -> [String: String] {
        let name: String = volume.identity.attachmentName(node: host.nodeName)
        let key: Bytes = ResourceKind.volumeAttachment.key(namespace: "", name: name)
        let subject: String = "CSI driver \(volume.identity.driver)"
        func failure(_ problem: String) -> DriverError {
            let message = "AttachVolume.Attach failed for volume \"\(volume.use.sourceName)\" : "
            host.warn(volume.pod.uid, "FailedAttachVolume", message + problem)
            return DriverError(problem)
        }
        for attempt in 1...20 {
            if let object: Object = try await session.access.get(key), !object.isBeingDeleted {
                if object.status["attached"] == true {
                    let facts = object.status["attachmentMetadata"]?.objectValue ?? JSONObject()
                    return Dictionary(facts.map { ($0.key, $0.value.stringValue ?? "") }) { $1 }
                }
                if let problem = object.status.path("attachError", "message")?.stringValue {
                    let message: String = "\(subject) cannot attach the volume: \(problem)"
                    let code: Int64? = object.status.path("attachError", "errorCode")?.intValue
                    guard code == Int64(GRPCStatus.Code.resourceExhausted.rawValue),
                        session.settings["nodeAllocatableUpdatePeriodSeconds"] != nil
                    else { throw failure(message) }
                    // The scheduler went by a limit that no longer holds.
                    await drivers.refreshLimit(of: session.driver)
                    throw RuntimeError(RuntimeError.attachmentLimit, message)
                }
            }
            try await Task.sleep(for: .milliseconds(50 * attempt))
        }
        throw failure(
            "\(subject) has not attached the volume; see the VolumeAttachment \(name)")
    }

    func secrets(_ reference: CoreV1.SecretReference, _ session: Session) async throws
        -> [String: String]
    {
        guard reference.exists else { return [:] }
        let secret: Object = try await session.access.require(
            .secret, namespace: reference.namespace, name: reference.name)
        var values: [String: String] = [:]
        for member in secret.json["data"]?.objectValue ?? JSONObject() {
            let bytes: Bytes = try Base64.decode(member.value.stringValue ?? "").get()
            values[member.key] = String(decoding: bytes, as: UTF8.self)
        }
        return values
    }

    private func stage(_ volume: CSIMount, _ session: Session) async throws {
        for (pod, entries) in ledger.all where pod != volume.pod.uid {
            for (path, entry) in entries where entry.staging == volume.staging {
                if try await isReady(entry, at: path) { return }
            }
        }
        let folder: String = local(volume.staging)
        if try await !isMounted(volume.staging) {
            try await host.runtime.blocking { try Files.makeDirectories(folder, mode: 0o750) }
        }
        var request = DriverStageRequest()
        request.volumeID = volume.identity.handle
        request.publishContext = session.attachment
        request.stagingPath = session.shown(volume.staging)
        request.capability = volume.capability(for: session.details)
        request.secrets = try await secrets(volume.source.nodeStageSecretRef, session)
        request.volumeContext = volume.source.volumeAttributes
        let _: DriverEmpty = try await session.driver.call(
            CSIDrivers.service + "NodeStageVolume", request)
    }

    func callPublish(_ volume: CSIMount, _ session: Session, staging: String) async throws {
        var request = DriverPublishRequest()
        request.volumeID = volume.identity.handle
        request.publishContext = session.attachment
        request.stagingPath = session.shown(staging)
        request.targetPath = session.shown(volume.target)
        request.capability = volume.capability(for: session.details)
        request.readonly = volume.isReadOnly
        request.secrets = try await secrets(volume.source.nodePublishSecretRef, session)
        request.volumeContext = volume.context(session.settings)
        var issued: JSON = .null
        for wanted in session.settings["tokenRequests"]?.elements ?? [] {
            let audience: String = wanted.string("audience")
            let token = try await tokens(
                volume.pod, audience, wanted["expirationSeconds"]?.intValue)
            issued[audience] = [
                "token": .string(token.text), "expirationTimestamp": .string(token.expiry.rfc3339),
            ]
        }
        let key: String = "csi.storage.k8s.io/serviceAccount.tokens"
        if !issued.isNull, session.settings["serviceAccountTokenInSecrets"] == true {
            request.secrets[key] = issued.description
        } else if !issued.isNull {
            request.volumeContext[key] = issued.description
        }
        let _: DriverEmpty = try await session.driver.call(
            CSIDrivers.service + "NodePublishVolume", request)
    }

    /// Checks what the driver has published, and applies the pod's `fsGroup`.
    private func check(_ volume: CSIMount, _ session: Session) async throws {
        let target: String = local(volume.target)
        let group: UInt32? = volume.group(for: session.details, session.settings)
        let policy: String? = CoreV1.Pod(volume.pod).spec.securityContext.fsGroupChangePolicy
        let isThere: Bool = try await onOwnThread {
            Result<Bool, any Error> {
                guard Files.resolved(target) == target else { return false }
                if let group { try VolumeTree.share(target, with: group, policy: policy) }
                return true
            }
        }.get()
        guard !isThere else { return }
        throw session.driver.failure(
            "NodePublishVolume", .aborted, "\(target) is missing or a symbolic link")
    }

    func unpublish(_ volume: CSIVolume, _ entry: Publication, at path: String, of pod: String)
        async throws
    {
        guard entry.step != .attach else { return }
        let (driver, _) = try await drivers.table.require(volume.driver, for: pod)
        func undo(_ method: String, _ place: String) async throws {
            var request = DriverVolumeRequest()
            (request.volumeID, request.path) = (volume.handle, driver.root + "/" + place)
            do throws(DriverError) {
                let _: DriverEmpty = try await driver.call(CSIDrivers.service + method, request)
            } catch {
                // A driver that refused the volume from the start may refuse this too.
                let wasRefused: Bool = error.isFinal && [.stage, .publish].contains(entry.step)
                let isMoot: Bool = error.code == .notFound || wasRefused
                guard isMoot, try await !isMounted(place) else { throw error }
            }
            guard try await isMounted(place) else { return }
            throw driver.failure(method, .aborted, "\(local(place)) is still mounted")
        }
        if entry.step == .publish || entry.step == .done {
            try await undo("NodeUnpublishVolume", path)
        }
        guard !entry.staging.isEmpty, users(ofStaging: entry.staging) == 1 else { return }
        do {
            try await undo("NodeUnstageVolume", entry.staging)
        } catch  where pod != Self.orphans {
            // The pod no longer has the volume, so it need not wait.
            var left: Publication = entry
            (left.step, left.bootID) = (entry.step == .done ? .unstage : .stage, "")
            try await save(left, path, Self.orphans)
            orphaned.update { $0 += 1 }
            return
        }
        try await host.runtime.blocking { self.removeFolders(of: entry.staging) }
    }

    private func users(ofStaging place: String) -> Int {
        ledger.all.values.flatMap(\.values).count { $0.staging == place }
    }
}
