import Documents
import DriverClient
import Kinds

/// A volume that is mounted for a pod, or may be. Its key is its path below the kubelet root.
struct Publication: LedgerEntry {
    /// The last thing that was begun.
    enum Step: String {
        case attach, stage, publish, done, unstage
    }

    /// Nil for an NFS volume.
    var volume: CSIVolume?
    /// Below the kubelet root; empty if the driver does not stage.
    var staging: String = ""
    /// Whether it is listed in the Node's `volumesInUse`.
    var isAttached: Bool = false
    var step: Step = .attach
    var bootID: String = ""
    /// Whether the driver made a mount point, whose absence then means that the volume is gone.
    var isMount: Bool = false

    init(volume: CSIVolume?) { self.volume = volume }

    init(_ json: JSON) {
        volume = json["driver"].map { _ in
            CSIVolume(driver: json.string("driver"), handle: json.string("handle"))
        }
        staging = json.string("staging")
        isAttached = json["attached"] == true
        step = Step(rawValue: json.string("step")) ?? .publish
        bootID = json.string("boot")
        isMount = json["mount"] == true
    }

    var json: JSON {
        var json: JSON = ["step": .string(step.rawValue), "boot": .string(bootID)]
        json["driver"] = volume.map { .string($0.driver) }
        json["handle"] = volume.map { .string($0.handle) }
        json["staging"] = .string(staging)
        json["attached"] = .bool(isAttached)
        json["mount"] = .bool(isMount)
        return json
    }
}
