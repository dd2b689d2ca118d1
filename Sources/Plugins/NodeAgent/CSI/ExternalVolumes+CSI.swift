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

/// The calls to CSI drivers.
extension ExternalVolumes {
    /// A driver, and what its CSIDriver and the volume's VolumeAttachment say.
    struct Session: Sendable {
        let driver: Driver
        let details: CSIDrivers.Details
        /// The CSIDriver's spec; null without one.
        let settings: JSON
        var access: ObjectAccess
        var attachment: [String: String] = [:]

        /// A path below the kubelet root as the driver knows it. The empty path stays empty.
        func shown(_ path: String) -> String { path.isEmpty ? "" : driver.root + "/" + path }

        /// The same, with reads that only a server can answer.
        func live(_ host: DriverHost) -> Session {
            var copy: Session = self
            copy.access = host.access
            return copy
        }
    }

    func session(for volume: CSIMount, _ access: ObjectAccess) async throws -> Session {
        let name: String = volume.identity.driver
        let (driver, details) = try await drivers.table.require(name, for: volume.pod.uid)
        let object: Object? = try await access.get(
            ResourceKind.csiDriver.key(namespace: "", name: name))
        return Session(
            driver: driver, details: details, settings: object?.spec ?? .null, access: access)
    }

    func describe(_ volume: CSIMount, _ access: ObjectAccess) async throws -> DriverAnswer {
        try requireRoot()
        let session: Session = try await session(for: volume, access)
        let modes: [JSON] = session.settings["volumeLifecycleModes"]?.elements ?? ["Persistent"]
        guard modes.contains(.string(volume.mode)) else {
            throw DriverError(
                "the CSIDriver \(volume.identity.driver) lacks the mode \(volume.mode)")
        }
        return .driver(
            stages: session.details.capabilities.contains(.stage),
            attaches: session.settings["attachRequired"] != false)
    }

    func publish(_ volume: CSIMount, _ session: Session, staging: String) async throws {
        let (target, node): (String, String) = (local(volume.target), host.nodeName)
        try await host.runtime.blocking {
            try Files.makeDirectories(Files.folder(of: target), mode: 0o750)
            if volume.isBlock { return }
            try Files.write(
                volume.description(node: node).bytes(),
                to: Files.folder(of: target) + "/vol_data.json", mode: 0o644)
        }
        try await callPublish(volume, session, staging: staging)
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

    func stage(_ volume: CSIMount, _ session: Session) async throws {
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
    func settle(_ volume: CSIMount, _ session: Session) async throws {
        let target: String = local(volume.target)
        let group: UInt32? = volume.group(for: session.details, session.settings)
        let policy: String? = CoreV1.Pod(volume.pod).spec.securityContext.fsGroupChangePolicy
        let isThere: Bool = try await host.runtime.fileWork.run(
            "the setup of \(target)", of: volume.pod.uid, .resumable
        ) { isStopped in
            guard Files.resolved(target) == target else { return false }
            if let group {
                try VolumeTree.share(target, with: group, policy: policy, isStopped: isStopped)
            }
            return true
        }
        guard !isThere else { return }
        throw session.driver.failure(
            "NodePublishVolume", .aborted, "\(target) is missing or a symbolic link")
    }

    /// Unpublishes or unstages. A driver's success counts only if the mount is gone.
    func undo(_ method: String, _ volume: CSIVolume, at place: String, for pod: String) async throws
    {
        let (driver, _) = try await drivers.table.require(volume.driver, for: pod)
        var request = DriverVolumeRequest()
        (request.volumeID, request.path) = (volume.handle, driver.root + "/" + place)
        let _: DriverEmpty = try await driver.call(CSIDrivers.service + method, request)
        guard try await isMounted(place) else { return }
        throw driver.failure(method, .aborted, "\(local(place)) is still mounted")
    }
}
