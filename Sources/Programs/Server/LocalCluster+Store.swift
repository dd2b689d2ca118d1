import Host
import Settings
import Supervisor

extension LocalCluster {
    /// Runs a store as a store although no flag says so, because Kubernetes would write its objects
    /// among the user's keys, and compact their history.
    mutating func keepStore() throws(CommandError) {
        guard !shape.isStoreOnly, !addsKubernetes, shape.externalStore == nil else { return }
        if let kubernetesFlag {
            throw CommandError(
                "this is a store without Kubernetes, so \(kubernetesFlag) does not apply; to add"
                    + " Kubernetes and its objects to it, pass --no-store-only")
        }
        (shape.isStoreOnly, shape.nodeCount) = (true, 0)
        flags?.add("--store-only")
        say("note: this is a store without Kubernetes, so it runs with --store-only")
    }
}
