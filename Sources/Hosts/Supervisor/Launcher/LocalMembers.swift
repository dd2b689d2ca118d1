import Basics
import Configuration
import Host
import HostFiles
import HostPlan
import Joining
import PluginParameters
import Restoring

/// Decides the replicas, nodes, ranges and ports of a local cluster, as far as this machine has
/// room for them. It is to a local cluster what `Enrollment` is to a joined host.
struct LocalMembers {
    let plan: LocalPlan
    let machine: Machine

    var specification: HostSpecification { plan.specification }
    var directory: DataDirectory { specification.directory }
    var kubernetes: KubernetesOptions { specification.kubernetes }

    /// It writes nothing but the replicas of a restore.
    func decide(_ runtime: RuntimeSettings, _ restore: ClusterRestore?) throws -> PreparedHost {
        if let restore {
            try checkPortsForRestore()
            try restore.seed(plan.shape)
        }
        let hostFiles: StoredHost = directory.load()
        try plan.check(runtime)
        let network = try plan.network(over: hostFiles, runtime: runtime.kind) {
            try machine.selectRanges(hostFiles, kubernetes.network, $0)
        }
        if !hostFiles.hasLayout { try directory.requireNoStrayData() }
        var random = SystemRandomNumberGenerator()
        var layout: ClusterLayout = try plan.layout(over: hostFiles, random: &random)
        let gone: String? = try specification.local?.goneMount(among: layout.nodes) {
            try Files.resolvedIfPresent($0) != nil
        }
        if let gone { throw HostError(gone) }
        layout.noteFolders(directory.folder(of:))
        let hasIngress: Bool =
            network != nil && runtime.kind != .simulated && kubernetes.isEnabled(.ingress)
        try NeededPort.local(layout, ingress: hasIngress ? kubernetes.network : nil)
            .requireFree(asking: machine.whyPortIsTaken)
        var host = PreparedHost(specification, layout, runtime, member: nil)
        host.network = network
        host.notices = try openEntrances(layout, network, runtime: runtime.kind)
        // After a crash, a node that leaves now has pods that no agent would ever end.
        if hostFiles.hasLayout, try !hostFiles.layout.nodes.allSatisfy(Set(layout.nodes).contains) {
            machine.endAbandonedPods()
        }
        return host
    }

    /// The ports are taken if the original of a restored cluster still runs.
    func checkPortsForRestore() throws(HostError) {
        var random = SystemRandomNumberGenerator()
        do {
            try NeededPort.local(.new(plan.shape, random: &random), ingress: nil)
                .requireFree(asking: machine.whyPortIsTaken)
        } catch {
            let isCopy: Bool = specification.options.restore?.isCopy == true
            let advice: String = isCopy ? "" : "; " + RestoreRequest.copyAdvice
            throw HostError("nothing is restored: \(error)\(advice)")
        }
    }
}
