/// A call of a pod that fails, with what the objects show to be in its way.
package struct FailingCall: Sendable, Hashable {
    package enum Obstacle: Sendable {
        case missingService, missingPort
        /// The workloads behind the Service are scaled to zero or suspended.
        case idleness
        case policy
    }

    /// The pod.
    let caller: ObjectID
    /// A Service or a pod.
    package let target: ObjectID
    let port: Int64?
    package let obstacle: Obstacle

    /// Whether the same kind of obstacle is there in another state of the objects.
    package func persists(in view: DiagnosisView) -> Bool {
        guard obstacle != .missingService else { return view.lacks(target) }
        let examination = Examination(view)
        guard let pod = examination.pod(caller), let object = view[target] else { return false }
        return examination.obstruction(from: pod, to: object, port: port)?.call.obstacle == obstacle
    }
}
