public import Basics
import Documents
import Objects
public import PodRules
public import Resources
import Views

/// A size goes from the pod's spec to `allocated` once it fits on the node, and from there to
/// `actuated` once the runtime has applied it.
extension PodLifecycle {
    /// Whether the node has to decide on the size that the pod asks for.
    public var wantsResize: Bool { (pod.size != allocated || resizeMisfit != nil) && !isEnding }

    /// Since when this very size has been waiting for room; nil for a new request.
    public var deferredAt: MonotonicTime? { refused?.size == pod.size ? refused?.since : nil }

    /// The requests of the whole pod that the node has granted, without the runtime's overhead.
    var allocatedRequests: JSON? {
        var spec = CoreV1.PodSpec()
        for record in records where !record.description.isEphemeral {
            var container = CoreV1.Container(record.description.json)
            container.json["resources"] = allocated.containers[record.name]
            if record.description.isInit {
                spec.initContainers.append(container)
            } else {
                spec.containers.append(container)
            }
        }
        if !allocated.pod.isNull { spec.json["resources"] = allocated.pod }
        let requests: ResourceList = PodResources(spec).total(.requests)
        var json: JSON = [:]
        for (name, amount) in requests.sorted(by: { $0.key < $1.key }) {
            json[name] = .string(amount.canonical)
        }
        return requests.isEmpty ? nil : json
    }

    /// No container starts meanwhile, because it would get the old size.
    var isResizing: Bool { resizing == .underWay || (resizing == .idle && allocated != actuated) }

    public mutating func resizeDecided(misfit: NodeFit.Misfit?, now: MonotonicTime) -> [PodAction] {
        var actions: [PodAction] = []
        if let misfit, misfit.reason != resizeMisfit?.reason {
            actions = [.event(PodEvent("Resize" + misfit.reason, misfit.message, isWarning: true))]
        }
        resizeMisfit = misfit
        refused = misfit == nil ? nil : (pod.size, refused?.since ?? now)
        if misfit == nil, allocated != pod.size {
            allocated = pod.size
            if case .failed = resizing { resizing = .failed(message: "", retryAt: now) }
            if sandbox != .done, sandbox != .underWay { actuated = allocated }
            if allocated != actuated {
                actions.append(.event(PodEvent("ResizeStarted", "The pod is being resized")))
            }
        }
        return actions + advance(now: now)
    }

    public mutating func resized(to size: PodSize, failure: String?, now: MonotonicTime)
        -> [PodAction]
    {
        resizeFailure = failure
        if let failure {
            resizing = .failed(message: failure, retryAt: retry(now))
            return [.event(PodEvent("ResizeError", failure, isWarning: true))] + advance(now: now)
        }
        resizing = .idle
        actuated = size
        if pod.hasAPIVolumes { volumesDue = now }
        return [.event(PodEvent("ResizeCompleted", "The pod was resized"))] + advance(now: now)
    }

    mutating func resize(_ now: MonotonicTime) -> [PodAction] {
        // A failed attempt may have changed some containers, so it is repeated even for the old
        // size.
        switch resizing {
        case .idle where allocated != actuated: break
        case .failed(_, let retryAt) where retryAt <= now: break
        default: return []
        }
        var actions: [PodAction] = []
        var isWaiting: Bool = records.contains { $0.state == .starting }
        for (index, record) in records.enumerated()
        where record.runningID != nil && restartsForResize(record) {
            isWaiting = true
            if !record.isStopping { actions += replace(index, because: "is resized", now) }
        }
        guard !isWaiting else { return actions }
        resizing = .underWay
        return [.resize(allocated)]
    }

    /// Such a container stays down until the resize has succeeded.
    func restartsForResize(_ record: ContainerRecord) -> Bool {
        actuated.restarts(CoreV1.Container(record.description.json), toBecome: allocated)
    }
}
