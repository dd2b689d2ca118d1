package import Basics
package import Kinds

/// One step of giving a pod a volume, a claim or devices, or of taking them back. Paths are below
/// the kubelet root. A call is answered with `.done` unless its comment names another answer.
package enum DriverCall: Sendable {
    /// Syncs a record to the disk; nil removes it. A failure must change nothing.
    case saveMount(Publication?, path: String, owner: String)
    case saveGrant(DeviceGrant?, key: String)
    case saveClaim(PreparedClaim?, key: String)

    /// Answers `.mounted` with those of the paths that are mount points.
    case findMounts([String])
    /// Answers `.driver`. Fails unless the driver is registered and supports the volume's mode.
    case describeDriver(CSIMount)
    /// Lists the volume in the Node's `volumesInUse`, and then waits until a server shows it as
    /// attached. With `trustsSaved`, it only reads, and a saved answer will do. Answers
    /// `.attached`.
    case awaitAttachment(CSIMount, trustsSaved: Bool)
    case stage(CSIMount)
    case publish(CSIMount, staging: String)
    /// Checks what the driver has published, and applies the pod's `fsGroup`. Answers `.mounted`.
    case settle(CSIMount)
    /// Publishes the volume again and expands it, as far as either is due.
    case maintain(CSIMount, isNew: Bool)
    /// From now on, measures the mount, and reports when it needs upkeep.
    case watch(VolumeUse, isNew: Bool)
    /// These two fail if the path is still mounted afterwards.
    case unpublish(CSIVolume, path: String)
    case unstage(CSIVolume, path: String)
    case mountNFS(VolumeUse)
    case unmountNFS(path: String)
    case removeFolders(path: String)

    /// Answers `.preferred`.
    case preferDevices(resource: String, available: [String], required: [String], count: Int)
    /// These two answer `.encoded`.
    case allocate(resource: String, ids: [String])
    case prepareClaim(PreparedClaim)
    case unprepareClaim(PreparedClaim)

    /// How long the shell waits for the driver. Nil for work on files, for which the shell has a
    /// deadline of its own.
    package var deadline: Duration? {
        switch self {
        case .describeDriver, .awaitAttachment: .seconds(30)
        case .prepareClaim, .unprepareClaim: .seconds(45)
        case .mountNFS: .seconds(60)
        case .stage, .publish, .unpublish, .unstage, .maintain, .preferDevices, .allocate:
            Self.driverDeadline
        case .saveMount, .saveGrant, .saveClaim, .findMounts, .settle, .watch, .unmountNFS,
            .removeFolders:
            nil
        }
    }

    package static let driverDeadline: Duration = .seconds(120)

    /// The shell ends `mount.nfs` itself, and begins no unmount before that.
    var mayOutlastDeadline: Bool {
        if case .mountNFS = self { return false }
        return true
    }

    /// Nil for a call that changes nothing in a driver. A later step implies the earlier one.
    var motion: (direction: Holdings.Direction, step: Int)? {
        switch self {
        case .stage: (.setUp, 1)
        case .publish, .mountNFS, .prepareClaim: (.setUp, 2)
        case .unpublish: (.tearDown, 1)
        case .unstage, .unprepareClaim: (.tearDown, 2)
        default: nil
        }
    }
}

/// A call with what it is for. It gets exactly one answer.
package struct DriverRequest: Sendable {
    /// Names the volume, claim or resource. Each has one request under way at most.
    package let subject: String
    /// The pod's uid.
    package let pod: String
    package let call: DriverCall
    /// What the volume's attacher has learnt.
    package let attachment: [String: String]

    package init(subject: String, pod: String, call: DriverCall, attachment: [String: String]) {
        (self.subject, self.pod, self.call, self.attachment) = (subject, pod, call, attachment)
    }
}

package enum DriverAnswer: Sendable {
    case done
    case mounted(Set<String>)
    case driver(stages: Bool, attaches: Bool)
    case attached([String: String])
    case preferred([String])
    case encoded(Bytes)
}

package struct DriverFailure: Error, Sendable {
    package enum Kind: Sendable {
        /// The driver may have done the work, or a part of it.
        case unknown
        /// The driver has refused, and is not at work.
        case refused
        case notFound
        /// The node cannot attach another volume, which fails the pod.
        case attachmentLimit
        /// The pod changed or ended while the call was only waiting.
        case interrupted
    }

    package var message: String
    package var kind: Kind
    /// Whether the call's path is known not to be a mount point afterwards.
    package var isUnmounted: Bool

    package init(_ message: String, kind: Kind = .unknown, isUnmounted: Bool = false) {
        (self.message, self.kind, self.isUnmounted) = (message, kind, isUnmounted)
    }
}

extension RuntimeError {
    /// The reason with which a pod fails if its node cannot attach another volume.
    package static let attachmentLimit: String = "VolumeAttachmentLimitExceeded"
}
