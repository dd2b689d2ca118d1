import AgentCore
import Basics
import Kinds
import Objects
import PodRuntime
import Reconciling
import Resources

extension NodeAgent {
    private func fit(_ state: AgentState, without uid: String) -> NodeFit {
        var others: [PodFootprint] = []
        for (other, entry) in state.pods
        where other != uid && entry.lifecycle.endingSince == nil && entry.lifecycle.rejection == nil
        {
            others.append(entry.footprint)
        }
        var fit = NodeFit(allocatable: facts.allocatable, others: others)
        fit.node = nodeState.value.object
        fit.pressures = nodeState.value.pressures
        fit.hasHostPorts = runtime.host.isolation == .containers
        return fit
    }

    /// Why a new pod does not fit, or nil.
    func misfit(_ pod: Object, _ state: AgentState) async -> RuntimeError? {
        var fit: NodeFit = fit(state, without: pod.uid)
        func check() -> RuntimeError? {
            let found: NodeFit.Misfit?? = crashGuard.run(pod) { fit.misfit(pod) }
            return (found ?? nil).map { RuntimeError($0.reason, $0.message) }
        }
        if fit.node != nil, check() == nil { return nil }
        // The scheduler may have seen a newer Node.
        fit.node = try? await access.get(
            ResourceKind.node.key(namespace: "", name: configuration.nodeName))
        return check()
    }

    /// A controller replaces a failed pod at once, so each further rejection takes longer.
    func rejectionDelay(for pod: Object, isRejected: Bool, _ state: inout AgentState) -> UInt64 {
        guard let owner = pod.controllerOwner?.uid else { return 0 }
        if state.rejections.count > 1_000 { state.rejections = [:] }
        let count: UInt64 = state.rejections[owner] ?? 0
        state.rejections[owner] = isRejected ? min(count + 1, 60) : nil
        return count * 1_000
    }

    /// Decides on the size in the pod's spec, and reserves it if it fits.
    func reserveSize(of entry: PodEntry, _ state: inout AgentState) -> NodeFit.Misfit? {
        let pod: Object = entry.object
        let misfit: NodeFit.Misfit? = fit(state, without: pod.uid).resizeMisfit(
            pod, from: entry.footprint)
        if misfit == nil { state.pods[pod.uid]?.footprint = PodFootprint(pod) }
        return misfit
    }
}
