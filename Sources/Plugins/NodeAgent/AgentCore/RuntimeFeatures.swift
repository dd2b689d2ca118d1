public import Views

/// The optional features that a CRI runtime reports. containerd has them from version 2.0.
public struct RuntimeFeatures: Sendable, Hashable {
    /// A runtime that a RuntimeClass can name. The default one has an empty name.
    public struct Handler: Sendable, Hashable {
        public let name: String
        public let hasUserNamespaces: Bool
        public let hasRecursiveReadOnly: Bool

        public init(name: String, hasUserNamespaces: Bool, hasRecursiveReadOnly: Bool) {
            self.name = name
            self.hasUserNamespaces = hasUserNamespaces
            self.hasRecursiveReadOnly = hasRecursiveReadOnly
        }
    }

    public static let all: RuntimeFeatures = RuntimeFeatures(
        handlers: [Handler(name: "", hasUserNamespaces: true, hasRecursiveReadOnly: true)],
        hasStrictGroups: true)

    public let handlers: [Handler]
    /// Whether `supplementalGroupsPolicy: Strict` is enforced.
    public let hasStrictGroups: Bool
    /// Whether image volumes go through CRI. Otherwise the agent mounts them with `ctr`.
    public var mountsImages: Bool = false

    public init(handlers: [Handler] = [], hasStrictGroups: Bool = false) {
        self.handlers = handlers.sorted { $0.name < $1.name }
        self.hasStrictGroups = hasStrictGroups
    }

    /// `IfPossible` must never fail a pod, so it applies only if every handler supports it.
    public func isRecursivelyReadOnly(_ mount: CoreV1.VolumeMount) -> Bool {
        switch mount.recursiveReadOnly {
        case "Enabled": return handlers.contains(where: \.hasRecursiveReadOnly)
        case "IfPossible": return !handlers.isEmpty && handlers.allSatisfy(\.hasRecursiveReadOnly)
        default: return false
        }
    }

    /// Sets `runtimeHandlers` and `features`.
    public func report(in status: inout CoreV1.NodeStatus) {
        status.runtimeHandlers = handlers.map { handler in
            var entry = CoreV1.NodeRuntimeHandler()
            entry.name = handler.name
            entry.features.recursiveReadOnlyMounts = handler.hasRecursiveReadOnly
            entry.features.userNamespaces = handler.hasUserNamespaces
            return entry
        }
        status.features = .absent
        if hasStrictGroups { status.features.supplementalGroupsPolicy = true }
    }
}
