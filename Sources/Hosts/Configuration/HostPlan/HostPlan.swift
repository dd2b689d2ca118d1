package import Configuration
package import HostFiles

/// The steps that bring a cluster's files and objects in line with a specification.
///
/// Every step can be repeated, and what calls for a step is forgotten only after it. So a plan may
/// be cut short anywhere, and the next one finishes the work. No step touches a claim or a volume.
package struct HostPlan: Sendable, Equatable {
    package enum Step: Sendable, Equatable {
        case writeLayout(ClusterLayout)
        case writeSettings(HostFile)
        case issueCertificates
        case deleteNode(String)
        case deletePods(node: String)
        /// Takes it off the layout's list of departing nodes.
        case forgetNode(String)
        /// Makes the StorageClass that manifests for kind name.
        case makeStandardClass
        case makeIngressClass(String)
        case removeLabels(node: String, keys: [String])
        case setLabels(node: String, [String: String])
        case saveFlags
    }

    package struct Failure: Sendable, Equatable, CustomStringConvertible {
        package let step: Step
        package let cause: String

        package var description: String { "cannot \(step.task): \(cause)" }
    }

    /// Within a chain, a step runs only if the one before it has succeeded.
    package internal(set) var chains: [[Step]] = []

    /// The steps for when the servers answer. They do not wait for the agents, because a departing
    /// node gets pods for as long as it exists.
    package static func whenServing(_ wanted: HostSpecification, _ layout: ClusterLayout)
        -> HostPlan
    {
        var plan = HostPlan()
        guard !layout.isStoreOnly else { return plan }
        plan.chains = layout.departingNodes.filter { !layout.nodes.contains($0) }.map {
            [.deleteNode($0), .deletePods(node: $0), .forgetNode($0)]
        }
        let isForDevelopment: Bool =
            wanted.local == nil
            ? wanted.isForDevelopment && !layout.isRestored : layout.externalStore == nil
        let isNew: Bool = !layout.isBootstrapped || wanted.local?.gainsKubernetes == true
        if isNew, isForDevelopment, wanted.kubernetes.isEnabled(.localStorage),
            wanted.kubernetes.isEnabled(.controllers)
        {
            plan.chains.append([.makeStandardClass])
        }
        return plan
    }

    /// The steps for when every process is ready. Flags are saved only now, so that those with
    /// which the cluster does not start are not repeated.
    package static func whenReady(_ wanted: HostSpecification, _ layout: ClusterLayout) -> HostPlan
    {
        var (before, after): ([Step], [Step]) = ([], [])
        // The saved flags must name every label that a start has set and not yet removed.
        for node in layout.nodes {
            let labels: [String: String] = wanted.local?.labels[node] ?? [:]
            let former: [String: String] = wanted.local?.formerLabels?[node] ?? [:]
            let dropped: [String] = former.keys.filter { labels[$0] == nil }.sorted()
            if !dropped.isEmpty { before.append(.removeLabels(node: node, keys: dropped)) }
            if !labels.isEmpty { after.append(.setLabels(node: node, labels)) }
        }
        after += wanted.ingressClasses.map(Step.makeIngressClass)
        return HostPlan(chains: (before + [Step.saveFlags] + after).map { [$0] })
    }

    /// Performs the steps in order, and returns those that failed.
    package func run(_ perform: (Step) throws -> Void) -> [Failure] {
        chains.compactMap { chain in
            for step in chain {
                do { try perform(step) } catch { return Failure(step: step, cause: "\(error)") }
            }
            return nil
        }
    }
}

extension HostPlan.Step {
    fileprivate var task: String {
        switch self {
        case .writeLayout, .writeSettings: "save the settings"
        case .issueCertificates: "issue the certificates"
        case .deleteNode(let node), .forgetNode(let node): "remove \(node)"
        case .deletePods(let node): "delete the pods of \(node)"
        case .makeStandardClass: "make the StorageClass standard"
        case .makeIngressClass(let name): "serve the IngressClass \(name)"
        case .removeLabels(let node, let keys):
            "remove the labels \(keys.joined(separator: ", ")) from \(node)"
        case .setLabels(let node, _): "label \(node)"
        case .saveFlags: "save the flags for the next start"
        }
    }
}
