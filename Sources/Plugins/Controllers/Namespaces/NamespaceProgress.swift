import Basics
import Documents
import Objects
import Reconciling

/// What holds up the deletion of a namespace, as its conditions tell it.
struct NamespaceProgress {
    private static let causeLengthMax: Int = 500
    private static let causesMax: Int = 20

    var content: [String] = []
    /// How many objects have each.
    var finalizers: [String: Int] = [:]
    /// One for each kind or aggregated API.
    var deletionFailures: [String] = []
    private var discoveryFailures: [String] = []

    mutating func note(
        _ aggregated: AggregatedObjects, holdingUp namespace: Object, in view: ClusterView
    ) {
        for api in aggregated.apis(holdingUp: namespace, in: view) {
            content.append("the aggregated API \(api) is not known to be empty")
            if let outage: String = aggregated.outage(of: api, in: view) {
                discoveryFailures.append("\(api): \(outage)")
            } else if let refusal: String = aggregated.inventories[api]?.refusals[namespace.name] {
                deletionFailures.append(refusal)
            }
        }
    }

    /// The namespace with these conditions.
    func reported(in namespace: Object, now: WallTime) -> JSON {
        var status: JSON = namespace.status
        func set(
            _ type: String, _ causes: [String], fine: (reason: String, message: String),
            otherwise: (reason: String, message: String)
        ) {
            let listed: [Substring] = causes.sorted().prefix(Self.causesMax)
                .map { $0.prefix(Self.causeLengthMax) }
            let text: String = otherwise.message + ": " + listed.joined(separator: ", ")
            let condition = Condition(
                type: type, status: causes.isEmpty ? "False" : "True",
                reason: causes.isEmpty ? fine.reason : otherwise.reason,
                message: causes.isEmpty ? fine.message : text)
            status.setCondition(condition, now: now)
        }
        set(
            "NamespaceDeletionDiscoveryFailure", discoveryFailures,
            fine: ("ResourcesDiscovered", "All resources successfully discovered"),
            otherwise: ("DiscoveryFailed", "Some APIs cannot be listed"))
        // An APIService's group and version are validated, so this never fails.
        let parsed = Condition(
            type: "NamespaceDeletionGroupVersionParsingFailure", status: "False",
            reason: "ParsedGroupVersions", message: "All legacy kube types successfully parsed")
        status.setCondition(parsed, now: now)
        set(
            "NamespaceDeletionContentFailure", deletionFailures,
            fine: (
                "ContentDeleted", "All content successfully deleted, may be waiting on finalization"
            ),
            otherwise: ("ContentDeletionFailed", "Some objects cannot be deleted"))
        set(
            "NamespaceContentRemaining", content,
            fine: ("ContentRemoved", "The namespace is empty"),
            otherwise: ("SomeResourcesRemain", "Some resources are remaining"))
        set(
            "NamespaceFinalizersRemaining",
            finalizers.map { "\($0.key) in \($0.value) resource instances" },
            fine: ("ContentHasNoFinalizers", "All content-preserving finalizers finished"),
            otherwise: (
                "SomeFinalizersRemain", "Some content in the namespace has finalizers remaining"
            ))
        status["phase"] = "Terminating"
        var changed: JSON = namespace.json
        changed["status"] = status
        return changed
    }
}
