import AgentCore
import Basics
import Documents
import DriverClient
import Objects

/// The node's part of a claim's expansion, in the status that external resizers read. Pure.
struct ClaimExpansion {
    private static let conditions: [JSON?] = [
        "Resizing", "FileSystemResizePending", "ControllerResizeError", "NodeResizeError",
    ]

    private(set) var claim: Object

    init(_ claim: Object) { self.claim = claim }

    var capacity: Quantity? { Quantity(claim.status.path("capacity", "storage")) }

    private var stage: JSON? {
        get { claim.status.path("allocatedResourceStatuses", "storage") }
        set { claim.status["allocatedResourceStatuses"] = newValue.map { ["storage": $0] } }
    }

    private var conditions: [JSON] {
        get { claim.status["conditions"]?.elements ?? [] }
        set { claim.status["conditions"] = newValue.isEmpty ? nil : .array(newValue) }
    }

    /// Whether the resizer has done its part. Older ones say so only by a condition.
    var isPending: Bool {
        guard let stage else {
            return conditions.contains { $0["type"] == "FileSystemResizePending" }
        }
        return stage == "NodeResizePending" || stage == "NodeResizeInProgress"
    }

    /// Each node has to grow a volume that several nodes write to.
    func hasGrownElsewhere(since size: Quantity?) -> Bool {
        guard let size, let capacity, capacity > size else { return false }
        return claim.spec.stringList("accessModes").contains("ReadWriteMany")
            && claim.annotation("volume.kubernetes.io/node-expansion-not-required") == nil
    }

    mutating func begin() {
        if stage != nil { stage = "NodeResizeInProgress" }
    }

    mutating func finish(at size: Quantity) {
        claim.status.set(.string(size.canonical), at: "capacity", "storage")
        conditions.removeAll { Self.conditions.contains($0["type"]) }
        stage = nil
    }

    /// The same failure again changes nothing. If the user has asked for another size since, the
    /// attempt counts as infeasible, because only then does the resizer take up the new size.
    mutating func fail(_ message: String, isInfeasible: Bool, now: WallTime) {
        let wanted = Quantity(claim.spec.path("resources", "requests", "storage"))
        let tried = Quantity(claim.status.path("allocatedResources", "storage"))
        if isInfeasible || wanted != tried ?? wanted, stage != nil {
            stage = "NodeResizeInfeasible"
        }
        guard !conditions.contains(where: { $0["type"] == "NodeResizeError" }) else { return }
        conditions.append([
            "type": "NodeResizeError", "status": "True", "message": .string(message),
            "lastTransitionTime": .string(now.rfc3339),
        ])
    }
}
