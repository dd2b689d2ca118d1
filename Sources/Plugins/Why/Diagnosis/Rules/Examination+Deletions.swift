import Basics
import Kinds
import Objects
import Views

extension Examination {
    /// Objects that are still there five minutes after they should have gone.
    func checkDeletions() {
        func isStuck(_ object: Object) -> Bool { hasPassed(300, since: object.deletionTimestamp) }
        let pods = workloads.all.flatMap(\.pods).filter {
            isStuck($0.object) && outage(ofNode: $0.spec.nodeName) == nil
        }
        let kinds =
            Workload.kinds + [
                .service, .ingress, .configMap, .secret, .persistentVolumeClaim, .persistentVolume,
                .namespace,
            ] + view.otherKinds
        for object in kinds.flatMap({ view.atHand($0) })
        where hasPassed(10, since: object.deletionTimestamp) {
            let rest = object.finalizers.isEmpty ? "its contents to go" : object.finalizers.listed
            wait(ObjectID(object), "was deleted, and waits for \(rest)")
        }
        var holders: [String: Handle] = [:]
        var users: [ObjectID: Handle] = [:]
        for handle in found.indices where found[handle].reason == "ClaimDeleted" {
            for source in found[handle].sources { users[source] = handle }
        }
        for object in pods.map(\.object) + kinds.flatMap({ view.atHand($0).filter(isStuck) }) {
            let id = ObjectID(object)
            var evidence =
                object.finalizers.isEmpty ? [] : ["its finalizers: \(object.finalizers.listed)"]
            if id.kind == .namespace {
                evidence += object.conditions.filter { $0.status == "True" }.map(\.message)
            }
            let handle = report(
                Finding(
                    "StuckTerminating", id, "was deleted and does not go away", evidence: evidence,
                    next: "check what still uses it, and that the controllers of its finalizers run"
                ),
                under: id.kind == .namespace ? holders[id.name] : users[id])
            holders[id.namespace] = holders[id.namespace] ?? handle
        }
    }
}
