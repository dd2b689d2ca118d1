extension Descriptions {
    /// ServiceAccounts and RBAC.
    static let access: String = """
        ServiceAccount An identity for pods that call the API.
        .automountServiceAccountToken Set to false to give its pods no API token by default.
        .imagePullSecrets Registry credentials for its pods that list none.
        .secrets The Secrets that its pods may use, if it has the annotation \
        kubernetes.io/enforce-mountable-secrets.
        Role Permissions within one namespace.
        ClusterRole Permissions that can be granted cluster-wide or in any namespace.
        .aggregationRule Fills rules from the ClusterRoles that match these selectors.
        Role,ClusterRole
        .rules What the role allows; no rule can deny.
        AggregationRule
        .clusterRoleSelectors The rules of the ClusterRoles that match any of these replace this \
        role's own.
        PolicyRule Allows some verbs on some resources. * matches everything.
        .apiGroups The groups of the resources, with the empty string for the core group.
        .resources Plural names, such as pods or pods/log.
        .resourceNames Limits the rule to requests that name one of these objects.
        .nonResourceURLs Paths such as /metrics or /healthz/*, which only a ClusterRoleBinding can \
        grant.
        .verbs The allowed actions, such as get, list, watch, create, update, patch and delete.
        RoleBinding Grants a Role or ClusterRole within one namespace.
        .roleRef The Role or ClusterRole to grant, which cannot change.
        ClusterRoleBinding Grants a ClusterRole everywhere.
        .roleRef The ClusterRole to grant, which cannot change.
        RoleBinding,ClusterRoleBinding
        .subjects The users, groups and ServiceAccounts that get the role.
        RoleRef
        .apiGroup Always rbac.authorization.k8s.io, which the server fills in.
        .kind ClusterRole, or Role for one in a RoleBinding's own namespace.
        .name The role to grant, which gives nothing while it does not exist.
        api.rbac.v1.Subject
        .kind Who gets the role: a User, a Group or a ServiceAccount.
        .apiGroup Empty for a ServiceAccount and otherwise rbac.authorization.k8s.io, which the \
        server fills in.
        .name The ServiceAccount's name, or the user or group as authentication reports it.
        .namespace Where the ServiceAccount is, by default in a RoleBinding's own namespace.
        """
}
