import Documents
import Identity
import Objects
import Views

/// A FlowSchema in a form that is quick to match.
final class FlowSchema: Sendable {
    private struct Names: Sendable {
        let isAll: Bool
        let names: [String]

        init(_ list: [String]) {
            names = list
            isAll = names.contains("*")
        }

        func has(_ name: String) -> Bool {
            isAll || names.contains { $0.hasSameBytes(as: name) }
        }
    }

    private struct Resources: Sendable {
        let verbs: Names
        let groups: Names
        let resources: Names
        let namespaces: Names
        let clusterScope: Bool

        func matches(_ request: AccessRequest) -> Bool {
            guard request.namespace.isEmpty ? clusterScope : namespaces.has(request.namespace)
            else { return false }
            return verbs.has(request.verb) && groups.has(request.group)
                && resources.has(request.fullResource)
        }
    }

    private final class Rule: Sendable {
        let users: Names
        let groups: Names
        let userPrefixes: [String]
        let resources: [Resources]
        let paths: [(verbs: Names, urls: [String])]

        init(_ rule: FlowControlV1.PolicyRulesWithSubjects) {
            let accounts: [String] = rule.subjects.compactMap { $0.serviceAccount.ifPresent }
                .map { UserInfo.serviceAccount(namespace: $0.namespace, name: $0.name).name }
            users = Names(rule.subjects.compactMap { $0.user.ifPresent?.name } + accounts)
            groups = Names(rule.subjects.compactMap { $0.group.ifPresent?.name })
            userPrefixes = accounts.filter { $0.hasSuffix("*") }.map { String($0.dropLast()) }
            resources = rule.resourceRules.map {
                Resources(
                    verbs: Names($0.verbs), groups: Names($0.apiGroups),
                    resources: Names($0.resources),
                    namespaces: Names($0.namespaces), clusterScope: $0.clusterScope)
            }
            paths = rule.nonResourceRules.map { (verbs: Names($0.verbs), urls: $0.nonResourceURLs) }
        }

        func matches(_ user: UserInfo, _ request: AccessRequest) -> Bool {
            guard
                user.groups.contains(where: groups.has) || users.has(user.name)
                    || userPrefixes.contains(where: { user.name.hasPrefix($0) })
            else { return false }
            guard let path: String = request.path else {
                return resources.contains { $0.matches(request) }
            }
            func covers(_ url: String) -> Bool {
                let base: String = url.hasSuffix("*") ? String(url.dropLast()) : url
                return path == url || path.hasPrefix(base.hasSuffix("/") ? base : base + "/")
            }
            return paths.contains { $0.verbs.has(request.verb) && $0.urls.contains(where: covers) }
        }
    }

    let name: String
    let uid: String
    let precedence: Int64
    let level: String
    let levelUID: String
    let isExempt: Bool
    private let distinguisher: String
    private let rules: [Rule]
    private let source: JSON

    /// Nil if its priority level is missing. It shares the rules of `old` if the spec is the same.
    init?(_ object: Object, levels: [Object], replacing old: FlowSchema?) {
        let spec: FlowControlV1.FlowSchemaSpec = FlowControlV1.FlowSchema(object).spec
        guard let found = levels.first(where: { $0.name == spec.priorityLevelConfiguration.name })
        else { return nil }
        name = object.name
        uid = object.uid
        precedence = spec.matchingPrecedence
        level = found.name
        levelUID = found.uid
        isExempt = FlowControlV1.PriorityLevelConfiguration(found).spec.type == "Exempt"
        distinguisher = spec.distinguisherMethod.type
        source = spec.json
        rules =
            old.flatMap { $0.source == spec.json ? $0.rules : nil } ?? spec.rules.map { Rule($0) }
    }

    func matches(_ user: UserInfo, _ request: AccessRequest) -> Bool {
        rules.contains { $0.matches(user, request) }
    }

    func flow(_ user: UserInfo, _ request: AccessRequest) -> UInt64 {
        var hasher = Hasher()
        hasher.combine(name)
        if distinguisher == "ByUser" { hasher.combine(user.name) }
        if distinguisher == "ByNamespace" { hasher.combine(request.namespace) }
        return UInt64(truncatingIfNeeded: hasher.finalize())
    }
}
