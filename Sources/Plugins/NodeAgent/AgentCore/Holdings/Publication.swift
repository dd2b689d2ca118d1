package import Documents
package import Kinds

/// A volume that is mounted for a pod, or may be. Its key is its path below the kubelet root.
package struct Publication: LedgerEntry, Equatable {
    /// The last thing that was begun.
    package enum Step: String, Sendable {
        case attach, stage, publish, done, unstage
    }

    /// Nil for an NFS volume.
    package var volume: CSIVolume?
    /// Below the kubelet root; empty if the driver does not stage.
    package var staging: String = ""
    /// Whether it is listed in the Node's `volumesInUse`.
    package var isAttached: Bool = false
    package var step: Step = .attach
    package var bootID: String = ""
    /// Whether the driver made a mount point, whose absence then means that the volume is gone.
    package var isMount: Bool = false
    /// Whether its unmounting has begun.
    package var isLeaving: Bool = false

    package init(volume: CSIVolume?) { self.volume = volume }

    package init(_ json: JSON) {
        volume = json["driver"].map { _ in
            CSIVolume(driver: json.string("driver"), handle: json.string("handle"))
        }
        staging = json.string("staging")
        isAttached = json["attached"] == true
        step = Step(rawValue: json.string("step")) ?? .publish
        bootID = json.string("boot")
        isMount = json["mount"] == true
        isLeaving = json["leaving"] == true
    }

    package var json: JSON {
        var json: JSON = ["step": .string(step.rawValue), "boot": .string(bootID)]
        json["driver"] = volume.map { .string($0.driver) }
        json["handle"] = volume.map { .string($0.handle) }
        json["staging"] = .string(staging)
        json["attached"] = .bool(isAttached)
        json["mount"] = .bool(isMount)
        if isLeaving { json["leaving"] = true }
        return json
    }

    /// The Node's `volumesInUse` for these records, by pod and path; nil for none.
    package static func volumesInUse(_ records: [String: [String: Publication]]) -> JSON? {
        let attached: [Publication] = records.values.flatMap(\.values).filter(\.isAttached)
        let names: Set<String> = Set(attached.compactMap { $0.volume?.uniqueName })
        return names.isEmpty ? nil : JSON(strings: names.sorted())
    }

    /// Whether the driver has been asked to publish it.
    var mayBePublished: Bool { step == .publish || step == .done }
}
