public import Identity
public import Objects

extension AccessControl {
    /// Checks that `user` may impersonate every part of `target`, and adds its implied groups.
    public func impersonate(_ target: UserInfo, by user: UserInfo) async throws(APIError)
        -> UserInfo
    {
        guard !target.name.isEmpty else {
            throw .badRequest("impersonating groups, a UID or extra fields needs Impersonate-User")
        }
        let (verb, group) = ("impersonate", "authentication.k8s.io")
        var result: UserInfo = target
        var checks = [AccessRequest(verb: verb, resource: "users", name: target.name)]
        if let (namespace, name) = target.serviceAccount {
            checks[0] = AccessRequest(
                verb: verb, resource: "serviceaccounts", namespace: namespace, name: name)
            if target.groups.isEmpty {
                result.groups = UserInfo.serviceAccount(namespace: namespace, name: name).groups
            }
        }
        checks += target.groups.map { AccessRequest(verb: verb, resource: "groups", name: $0) }
        if !target.uid.isEmpty {
            checks.append(
                AccessRequest(verb: verb, group: group, resource: "uids", name: target.uid))
        }
        for (key, values) in target.extra {
            checks += values.map {
                AccessRequest(
                    verb: verb, group: group, resource: "userextras", subresource: key, name: $0)
            }
        }
        for check in checks { try await authorizer.require(user, check) }
        let isAnonymous: Bool = target.name == UserInfo.anonymous.name
        let implied = isAnonymous ? UserInfo.unauthenticatedGroup : UserInfo.authenticatedGroup
        if !result.groups.contains(implied), !result.groups.contains(UserInfo.unauthenticatedGroup)
        {
            result.groups.append(implied)
        }
        return result
    }
}
