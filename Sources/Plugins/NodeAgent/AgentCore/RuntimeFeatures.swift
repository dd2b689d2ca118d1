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
    /// Whether it reads CDI files. Otherwise the agent applies what it can of them.
    public var resolvesCDI: Bool = false
    /// Whether the host has SELinux, and the runtime would run a container without its label.
    public var ignoresSELinux: Bool = false

    public init(handlers: [Handler] = [], hasStrictGroups: Bool = false) {
        self.handlers = handlers.sorted { $0.name < $1.name }
        self.hasStrictGroups = hasStrictGroups
    }

    /// Whether a runtime reads CDI files, judging by its `NAME://VERSION`. containerd does so from
    /// 2.0 on, and from 1.7.2 on if it `isConfigured` to, as the private one is.
    public static func resolvesCDI(runtime: String, isConfigured: Bool) -> Bool {
        if runtime.hasPrefix("cri-o://") { return true }
        guard runtime.hasPrefix("containerd://") else { return false }
        return runtime.dropFirst("containerd://".count)
            .isRelease(atLeast: isConfigured ? [1, 7, 2] : [2])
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
