package import Identity
public import Objects

/// Under which name, and through which subresource, a reconciler writes. Webhooks and policies
/// match on both, and the history shows the name.
public struct Attribution: Sendable {
    package let user: UserInfo
    /// See `WriteOptions.route`. Status, binding, approval and finalize need not be named.
    package private(set) var route: Subresource = .none

    /// For what the API server itself does in Kubernetes.
    public static let apiServer: Attribution = Attribution(user: .system("apiserver"))

    /// A ServiceAccount in `kube-system`. It need not exist.
    public static func account(_ name: String) -> Attribution {
        Attribution(user: .serviceAccount(namespace: "kube-system", name: name))
    }

    public static func user(_ name: String) -> Attribution {
        Attribution(user: UserInfo(name: name, groups: [UserInfo.authenticatedGroup]))
    }

    public func through(_ subresource: Subresource) -> Attribution {
        Attribution(user: user, route: subresource)
    }
}
