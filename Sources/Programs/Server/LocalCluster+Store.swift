import Host
import Settings
import Supervisor

extension LocalCluster {
    /// Runs a store as a store although no flag says so, because Kubernetes would write its objects
    /// among the user's keys, and compact their history.
    mutating func keepStore() {
        guard !shape.isStoreOnly, !addsKubernetes, shape.externalStore == nil else { return }
        (shape.isStoreOnly, shape.nodeCount) = (true, 0)
        flags?.add("--store-only")
        say("note: this is a store without Kubernetes, so it runs with --store-only")
    }
}
