public import Documents
import Views

/// An authenticated user.
public struct UserInfo: Sendable, Hashable {
    public static let mastersGroup = "system:masters"
    public static let nodesGroup = "system:nodes"
    public static let networkGroup = "system:network"
    public static let authenticatedGroup = "system:authenticated"
    public static let unauthenticatedGroup = "system:unauthenticated"
    public static let anonymous = UserInfo(name: "system:anonymous", groups: [unauthenticatedGroup])

    public var name: String
    public var groups: [String]
    public var uid = ""
    public var extra: [String: [String]] = [:]

    public init(name: String, groups: [String]) {
        self.name = name
        self.groups = groups
    }

    /// A control plane component. It holds the store's credentials, so it has every permission.
    public static func system(_ component: String) -> UserInfo {
        UserInfo(name: "system:" + component, groups: [mastersGroup, authenticatedGroup])
    }

    public static func node(_ name: String) -> UserInfo {
        UserInfo(name: "system:node:" + name, groups: [nodesGroup, authenticatedGroup])
    }

    public static func serviceAccount(namespace: String, name: String) -> UserInfo {
        let group = "system:serviceaccounts"
        return UserInfo(
            name: "system:serviceaccount:\(namespace):\(name)",
            groups: [group, "\(group):\(namespace)", authenticatedGroup])
    }

    public var isMaster: Bool { groups.contains(Self.mastersGroup) }

    /// The node whose agent this is.
    public var nodeName: String? {
        groups.contains(Self.nodesGroup) ? suffix(after: "system:node:") : nil
    }

    /// The host whose network process this is.
    public var networkHost: String? {
        groups.contains(Self.networkGroup) ? suffix(after: "system:network:") : nil
    }

    public var serviceAccount: (namespace: String, name: String)? {
        guard let rest = suffix(after: "system:serviceaccount:") else { return nil }
        let parts = rest.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else { return nil }
        return (String(parts[0]), String(parts[1]))
    }

    /// Whom a budget is counted for. The ServiceAccounts of a namespace share one, because
    /// whoever may create them can have any number.
    public var tenant: String {
        serviceAccount.map { "system:serviceaccounts:" + $0.namespace } ?? name
    }

    /// The `authentication.k8s.io/v1` form.
    public var json: JSON {
        var user = AuthenticationV1.UserInfo()
        user.username = name
        user.uid = uid
        user.groups = groups
        var members = JSONObject()
        for (key, values) in extra.sorted(by: { $0.key < $1.key }) {
            members[key] = .array(values.map(JSON.string))
        }
        user.extra = members
        return user.json
    }

    private func suffix(after prefix: String) -> String? {
        guard name.hasPrefix(prefix), name != prefix else { return nil }
        return String(name.dropFirst(prefix.count))
    }
}
