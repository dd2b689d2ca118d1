import Kinds
package import NetworkFaults
import Objects
package import Reconciling

extension RoutePlan {
    /// The Ingresses that are closed or not served in full, whether or not they get requests.
    package var faults: [NetworkFault] {
        let all: [EventRecord] = warnings
        guard !all.isEmpty else { return [] }
        let byIngress: [String: [EventRecord]] = Dictionary(grouping: all, by: \.uid)
        var seen: Set<String> = []
        let closed = router.hosts.values.values.flatMap(\.closedOwners).map(\.identity)
        return NetworkFault.unusable(among: all)
            + closed.filter { seen.insert($0.uid).inserted }.map { ingress in
                let causes: [String] = (byIngress[ingress.uid] ?? [])
                    .filter { $0.reason == "Unsupported" || $0.reason == "RuleConflict" }
                    .prefix(3).map(\.message)
                return NetworkFault(
                    .closed, ObjectReference(ingress),
                    causes.isEmpty
                        ? "an Ingress that restricts its host is not served"
                        : causes.joined(separator: "; "))
            }
    }
}

extension NetworkFault {
    package init(_ fault: RouteFault, _ ingress: ObjectReference, _ message: String) {
        let subject = Subject(
            kind: ingress.kind.kind, namespace: ingress.namespace, name: ingress.name)
        self.init(.routes, reason: fault.rawValue, subjects: [subject], message: message)
    }

    /// For the warnings whose cause only the proxy can see.
    package static func unusable(among warnings: [EventRecord]) -> [NetworkFault] {
        let reasons: [String] = [NamespaceRoutes.limitReason, "InvalidSecret", "ForbiddenEndpoint"]
        return warnings.filter { reasons.contains($0.reason) }.map {
            NetworkFault(.unusable, $0.regarding, $0.message)
        }
    }
}
