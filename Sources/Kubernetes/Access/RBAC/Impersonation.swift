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
        return result.withImpliedGroup
    }

    /// The first constrained way in which `user` may do all these actions as `target`, if any.
    /// If the user may take on that identity but not do an action, the error names the action.
    package func constrainedImpersonation(
        of target: UserInfo, by user: UserInfo, for actions: [AccessRequest]
    ) async throws(APIError) -> ConstrainedImpersonation? {
        var refused: AccessRequest?
        for way in ConstrainedImpersonation.ways(to: target, from: user) {
            guard let lacking = try await firstLacking(way.permissions(for: actions), of: user)
            else { return way }
            if refused == nil, try await firstLacking(way.permissions(for: []), of: user) == nil {
                refused = lacking
            }
        }
        if let refused { throw refused.refusal(user) }
        return nil
    }

    private func firstLacking(_ permissions: [AccessRequest], of user: UserInfo)
        async throws(APIError) -> AccessRequest?
    {
        for permission in permissions where try await !authorizer.allows(user, permission) {
            return permission
        }
        return nil
    }
}

extension UserInfo {
    /// With the group of all authenticated users, or that of the anonymous one.
    var withImpliedGroup: UserInfo {
        let implied: String =
            name == Self.anonymous.name ? Self.unauthenticatedGroup : Self.authenticatedGroup
        if groups.contains(implied) || groups.contains(Self.unauthenticatedGroup) { return self }
        var result: UserInfo = self
        result.groups.append(implied)
        return result
    }
}
