public import Basics
public import Documents
public import Identity
import Objects

/// An `audit.k8s.io/v1` Policy: the first matching rule decides what is logged of a request.
public struct AuditPolicy: Sendable {
    public enum Level: String, Sendable {
        case off = "None"
        case metadata = "Metadata"
        case request = "Request"
        case requestResponse = "RequestResponse"
    }

    public enum Stage: String, Sendable {
        case received = "RequestReceived"
        case started = "ResponseStarted"
        case complete = "ResponseComplete"
        case panic = "Panic"
    }

    public struct Decision: Sendable {
        public let level: Level
        let omittedStages: [String]
        let omitsManagedFields: Bool
    }

    private static let ruleLists = [
        "users", "userGroups", "verbs", "namespaces", "nonResourceURLs", "omitStages",
    ]

    private var rules: [(match: JSON, decision: Decision)] = []

    /// Logs the metadata of every request.
    public init() {
        let stages: [String] = [Stage.received.rawValue]
        rules = [([:], Decision(level: .metadata, omittedStages: stages, omitsManagedFields: true))]
    }

    public init(_ json: JSON) throws(ConfigurationError) {
        guard json["apiVersion"] == "audit.k8s.io/v1", json["kind"] == "Policy" else {
            throw ConfigurationError("expected `apiVersion: audit.k8s.io/v1` and `kind: Policy`")
        }
        guard let list = json["rules"]?.arrayValue, !list.isEmpty else {
            throw ConfigurationError("a Policy needs at least one rule")
        }
        var shape: JSON = ["apiVersion": "", "kind": "", "rules": [], "omitManagedFields": false]
        shape["metadata"] = [:]
        try Self.check(json, "policy", lists: ["omitStages"], others: shape)
        try Self.checkStages(of: json, "omitStages")
        for (index, rule) in list.enumerated() {
            let place = "rules[\(index)]"
            shape = ["level": "", "resources": [], "omitManagedFields": false]
            try Self.check(rule, place, lists: Self.ruleLists, others: shape)
            try Self.checkTargets(of: rule, place)
            try Self.checkStages(of: rule, place + ".omitStages")
            guard let level = Level(rawValue: rule["level"]?.stringValue ?? "") else {
                throw ConfigurationError(
                    "\(place).level must be None, Metadata, Request or RequestResponse")
            }
            let stages: [String] =
                Self.strings(json, "omitStages") + Self.strings(rule, "omitStages")
            let omits: JSON? =
                rule["omitManagedFields"].flatMap { $0.isNull ? nil : $0 }
                ?? json["omitManagedFields"]
            rules.append(
                (
                    rule,
                    Decision(level: level, omittedStages: stages, omitsManagedFields: omits == true)
                ))
        }
    }

    /// Nil if the request is not logged.
    public func decide(_ user: UserInfo, _ request: AccessRequest) -> Decision? {
        let decision: Decision? = rules.first { Self.matches($0.match, user, request) }?.decision
        return decision?.level == .off ? nil : decision
    }

    private static func matches(_ rule: JSON, _ user: UserInfo, _ request: AccessRequest) -> Bool {
        guard admits(rule, "users", [user.name]), admits(rule, "userGroups", user.groups),
            admits(rule, "verbs", [request.verb])
        else { return false }
        let resources: [JSON] = rule["resources"]?.elements ?? []
        let paths: [String] = strings(rule, "nonResourceURLs")
        if let path = request.path {
            if paths.isEmpty { return resources.isEmpty && strings(rule, "namespaces").isEmpty }
            return paths.contains { $0.hasSuffix("*") ? path.hasPrefix($0.dropLast()) : path == $0 }
        }
        guard paths.isEmpty, admits(rule, "namespaces", [request.namespace]) else { return false }
        let patterns: [String] = [
            "*", request.fullResource, "\(request.resource)/*", "*/\(request.subresource)",
        ]
        for entry in resources
        where [request.group, "*"].contains(entry["group"]?.stringValue ?? "") {
            if admits(entry, "resources", patterns), admits(entry, "resourceNames", [request.name])
            {
                return true
            }
        }
        return resources.isEmpty
    }

    /// An empty list admits every value.
    private static func admits(_ rule: JSON, _ key: String, _ values: [String]) -> Bool {
        let list: [JSON] = rule[key]?.elements ?? []
        return list.isEmpty || list.contains { $0.stringValue.map(values.contains) == true }
    }

    private static func strings(_ json: JSON, _ key: String) -> [String] {
        json[key]?.elements.compactMap(\.stringValue) ?? []
    }

    private static func checkStages(of json: JSON, _ place: String) throws(ConfigurationError) {
        for stage in strings(json, "omitStages") where Stage(rawValue: stage) == nil {
            throw ConfigurationError("\(place): unknown stage \"\(stage)\"")
        }
    }

    /// Refuses what kube-apiserver refuses: a rule that can match nothing, or not what it says.
    private static func checkTargets(of rule: JSON, _ place: String) throws(ConfigurationError) {
        let resources: [JSON] = rule["resources"]?.elements ?? []
        for (index, entry) in resources.enumerated() {
            let place: String = "\(place).resources[\(index)]"
            try check(entry, place, lists: ["resources", "resourceNames"], others: ["group": ""])
            let group: String = entry["group"]?.stringValue ?? ""
            guard ["", "*"].contains(group) || NameRules.dnsSubdomain(group).isEmpty else {
                throw ConfigurationError(
                    "\(place).group: \"\(group)\" is not an API group; write its name in lower case"
                        + " and without a version, or \"\" for the core group")
            }
            if !strings(entry, "resourceNames").isEmpty, strings(entry, "resources").isEmpty {
                throw ConfigurationError("\(place).resourceNames needs at least one resource")
            }
        }
        let paths: [String] = strings(rule, "nonResourceURLs")
        for (index, path) in paths.enumerated() where path != "*" {
            guard path.hasPrefix("/"), !path.dropLast().contains("*") else {
                throw ConfigurationError(
                    "\(place).nonResourceURLs[\(index)]: \"\(path)\" must begin with /, and may"
                        + " have a * only at its end")
            }
        }
        guard paths.isEmpty || resources.isEmpty && strings(rule, "namespaces").isEmpty else {
            throw ConfigurationError(
                "\(place): nonResourceURLs cannot be combined with resources or namespaces;"
                    + " write two rules")
        }
    }

    /// A misspelt condition would match every request. `others` has a value of each field's type.
    private static func check(
        _ json: JSON, _ place: String, lists: [String], others: JSON
    ) throws(ConfigurationError) {
        guard let members = json.objectValue else {
            throw ConfigurationError("\(place) must be a mapping")
        }
        for member in members {
            let isList: Bool = lists.contains(member.key)
            guard let expected = isList ? JSON.array([]) : others[member.key] else {
                throw ConfigurationError("\(place): unknown field \"\(member.key)\"")
            }
            switch (expected, member.value) {
            case (.string, .string), (.bool, .bool), (.object, .object), (_, .null): continue
            case (.array, .array(let items))
            where !isList || items.allSatisfy({ $0.stringValue != nil }):
                continue
            default: throw ConfigurationError("\(place).\(member.key) has the wrong type")
            }
        }
    }
}
