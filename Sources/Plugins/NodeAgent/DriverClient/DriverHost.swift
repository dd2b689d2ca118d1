package import AgentCore
import Host
package import PodRuntime

/// What the node's side of every kind of driver works with.
package struct DriverHost: Sendable {
    /// Records a warning event about a pod, or without one about the node.
    package typealias Warn = @Sendable (_ pod: String?, _ reason: String, _ message: String) -> Void

    /// Where a driver in a pod finds the kubelet root.
    package static let standardRoot: String = "/var/lib/kubelet"

    package let nodeName: String
    /// The kubelet root on this host, without symbolic links.
    package let root: String
    /// What was mounted or prepared under another boot id is gone.
    package let bootID: String
    package let access: ObjectAccess
    package let runtime: RuntimeHost
    package let warn: Warn

    /// Blocking.
    package init(
        nodeName: String, kubeletRoot: String, bootID: String, access: ObjectAccess,
        runtime: RuntimeHost, warn: @escaping Warn
    ) {
        try? Files.makeDirectories(kubeletRoot, mode: 0o750)
        root = Files.resolved(kubeletRoot) ?? kubeletRoot
        (self.nodeName, self.bootID, self.access) = (nodeName, bootID, access)
        (self.runtime, self.warn) = (runtime, warn)
    }
}

extension RuntimeError {
    /// Any error's text under another reason.
    package init(_ reason: String, _ error: any Error) {
        self.init(reason, (error as? RuntimeError)?.message ?? "\(error)")
    }

    /// The same, but an interruption keeps its reason.
    package init(unlessInterrupted reason: String, _ error: any Error) {
        let isInterrupted: Bool = (error as? RuntimeError)?.reason == Self.interrupted
        self.init(isInterrupted ? Self.interrupted : reason, error)
    }
}
