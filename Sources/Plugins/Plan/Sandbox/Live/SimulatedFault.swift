/// What the annotation `martlet.io/fault` makes of a simulated node or of a pod on one.
package enum SimulatedFault: Equatable, Sendable {
    /// The node's agent falls silent, and its containers go on.
    case unreachable
    /// A node reports that it is not ready. A pod fails its readiness probes.
    case notReady
    /// The pod's containers end with this code, now and after each start. Init containers do not.
    case exit(Int32)
    /// The pod's containers are killed, and none can start because its image is not found.
    case noImage

    package static let annotation: String = "martlet.io/fault"
    static let nodeChoices: String = "unreachable or not-ready"
    static let podChoices: String = "exit=CODE (0 to 255), not-ready or no-image"

    /// Nil unless the text is a fault of nodes.
    package init?(ofNode text: String?) {
        switch text {
        case "unreachable": self = .unreachable
        case "not-ready": self = .notReady
        default: return nil
        }
    }

    /// Nil unless the text is a fault of pods.
    package init?(ofPod text: String?) {
        switch text {
        case "not-ready": self = .notReady
        case "no-image": self = .noImage
        default:
            guard let text, text.hasPrefix("exit="), let code = UInt8(text.dropFirst(5)) else {
                return nil
            }
            self = .exit(Int32(code))
        }
    }
}
