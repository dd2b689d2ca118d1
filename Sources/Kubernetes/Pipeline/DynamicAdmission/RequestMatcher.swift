import Documents
import Objects
import Views

/// The rules and selectors of a webhook, a policy or a binding.
struct RequestMatcher: Sendable {
    private struct Rule: Sendable {
        let operations: [String]
        let groups: [String]
        let versions: [String]
        let resources: [(name: String, part: String)]
        let names: [String]
        let scope: String

        init(_ json: JSON) {
            let rule = AdmissionRegistrationV1.NamedRuleWithOperations(json)
            operations = rule.operations
            groups = rule.apiGroups
            versions = rule.apiVersions
            names = rule.resourceNames
            scope = rule.scope ?? "*"
            resources = rule.resources.map { (text: String) -> (name: String, part: String) in
                let name: Substring = text.prefix { $0 != "/" }
                return (String(name), String(text[name.endIndex...].dropFirst()))
            }
        }

        func matches(_ request: ReviewedRequest, as kind: ResourceKind) -> Bool {
            func fits(_ pattern: String, _ text: String) -> Bool {
                pattern == "*" || pattern == text
            }
            let part: String = request.subresource.rawValue
            guard resources.contains(where: { fits($0.name, kind.plural) && fits($0.part, part) }),
                operations.contains(where: { fits($0, request.operation.rawValue) }),
                groups.contains(where: { fits($0, kind.group) }),
                versions.contains(where: { fits($0, kind.version) }),
                fits(scope, kind.isNamespaced ? "Namespaced" : "Cluster")
            else { return false }
            return names.isEmpty || names.contains(request.name)
        }
    }

    let namespaces: LabelSelector
    private let objects: LabelSelector
    /// Nil matches every request.
    private let included: [Rule]?
    private let excluded: [Rule]
    private let isExact: Bool

    /// A webhook has the fields of a `MatchResources`, except that its rules have another name.
    init(_ json: JSON, webhookRules: [JSON]? = nil) {
        func selector(_ view: MetaV1.LabelSelector) -> LabelSelector {
            view.exists ? (try? LabelSelector(object: view.json)) ?? .everything : .everything
        }
        let match = AdmissionRegistrationV1.MatchResources(json)
        let rules: [JSON] = webhookRules ?? match.resourceRules.map { $0.json }
        namespaces = selector(match.namespaceSelector)
        objects = selector(match.objectSelector)
        included = rules.isEmpty && webhookRules == nil ? nil : rules.map { Rule($0) }
        excluded = match.excludeResourceRules.map { Rule($0.json) }
        isExact = match.matchPolicy == "Exact"
    }

    /// The first of `versions` that matches, apart from the namespace selector. The first one
    /// is the version of the request.
    func version(for request: ReviewedRequest, among versions: [ResourceKind]) -> ResourceKind? {
        func first(_ rules: [Rule]) -> ResourceKind? {
            versions.prefix(isExact ? 1 : versions.count).first { kind in
                rules.contains { $0.matches(request, as: kind) }
            }
        }
        var found: ResourceKind? = versions.first
        if let included { found = first(included) }
        guard let found, first(excluded) == nil else { return nil }
        if objects.isEverything { return found }
        let labelled: [JSON] = [request.object, request.old].filter { AnyKind($0).metadata.exists }
        return labelled.contains { objects.matches(object: $0) } ? found : nil
    }
}
