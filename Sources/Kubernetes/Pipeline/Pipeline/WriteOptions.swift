public import Basics
public import Identity
public import Journal
public import Objects
public import Store

/// Who writes, and how.
public struct WriteOptions: Sendable {
    public var user: UserInfo
    public var fieldManager: String
    public var isDryRun = false
    /// The object comes from server-side apply and already carries its `managedFields`.
    public var isApply = false
    /// A custom resource is not migrated, so the write never waits for a conversion webhook.
    public var keepsStoredVersion = false
    /// What the request was authorized as. An update that turns into a create is checked again.
    public var authorized: AccessRequest?
    /// For the server's own writes, which no webhook or policy may block.
    public var skipsDynamicAdmission: Bool = false
    /// An update is not compared with the stored object. For the server's own settings only.
    public var overridesImmutableFields: Bool = false
    /// How `ObjectWrite.replace` is presented to admission. With `scale`, the change of the spec
    /// is one of the scale. With `status`, changed annotations and finalizers go with the status.
    public var route: Subresource = .none
    /// Who webhooks and policies see in place of `user`.
    public var reviewedUser: UserInfo?
    /// The built-in version that the client used, if it is not the stored one.
    public var requestKind: ResourceKind?
    public var deletion: DeleteOptions?
    /// For the journal, if the client names its run.
    public var session: JournalEntry.Session?
    /// Added to the same commit. If one of these guards fails, the write fails with 409.
    public var guards: [CommitRequest.Guard] = []
    public var mutations: [CommitRequest.Mutation] = []

    public init(user: UserInfo, fieldManager: String) {
        self.user = user
        self.fieldManager = fieldManager
    }

    /// For a plugin. It holds the store's credentials, so checks of permissions let it pass.
    /// Webhooks and policies, which often exempt `system:masters`, see `user` as given.
    public init(trusted user: UserInfo, fieldManager: String) {
        self.init(user: user, fieldManager: fieldManager)
        reviewedUser = user
        if !user.isMaster { self.user.groups.append(UserInfo.mastersGroup) }
    }

    /// For a server's own writes.
    public static func server(_ component: String, fieldManager: String) -> WriteOptions {
        var options = WriteOptions(user: .system(component), fieldManager: fieldManager)
        options.skipsDynamicAdmission = true
        return options
    }

    public static let apiServer: WriteOptions = server(
        "apiserver", fieldManager: "martlet-apiserver")
}

/// The outcome of a write.
public struct WriteResult: Sendable {
    public var key: Bytes
    /// The stored form; of a deleted object, its last state.
    public var value: Bytes
    /// 0 for a dry-run create.
    public var revision: Int64
    public var isGone: Bool
    public var warnings: [String]
}
