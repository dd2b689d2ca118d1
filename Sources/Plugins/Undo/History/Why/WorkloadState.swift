import Basics
import Diagnosis
import Kinds
import Objects
import Views

/// A workload with its controllers, pods and events, at one revision.
struct WorkloadState {
    /// Generated names keep at least this much of their owner's.
    fileprivate static let stemLength: Int = 45

    let workload: Object
    /// What reading it takes from the budget of a search.
    let cost: Int
    private(set) var objects: [Object]
    /// Its newest pod that is not being deleted, and the revision of that pod's creation.
    private(set) var newest: (object: Object, created: Int64)?

    /// `nearby` may hold other workloads' objects too. Owners must come before what they own.
    init(_ workload: Object, nearby: [(object: Object, created: Int64)]) {
        (self.workload, objects, cost) = (workload, [workload], 60 + nearby.count)
        var owners: Set<String> = [workload.uid]
        for (object, created) in nearby {
            let isOwned = object.controllerOwner.map { owners.contains($0.uid) } == true
            guard isOwned || object.kind == .event || object.uid == workload.uid else { continue }
            objects.append(object)
            owners.insert(object.uid)
            if object.kind == .pod, !object.isBeingDeleted, created > newest?.created ?? 0 {
                newest = (object, created)
            }
        }
    }

    /// Whether it is rolled out, and its newest pod has succeeded or been ready for so long.
    func works(forSeconds seconds: Int64, at time: WallTime) -> Bool {
        guard isRolledOut, let pod = newest.map({ CoreV1.Pod($0.object) }) else { return false }
        if pod.status.phase == "Succeeded" { return true }
        guard workload.kind != .job, workload.kind != .cronJob,
            let since = newest?.object.readySince
        else { return false }
        return seconds == 0 || time.seconds - since.seconds >= seconds
    }

    /// Whether one of its pods has failed or been restarted.
    var hasSetbacks: Bool {
        objects.filter { $0.kind == .pod }.map { CoreV1.Pod($0).status }.contains { status in
            status.phase == "Failed" || status.containerStatuses.contains { $0.restartCount > 0 }
        }
    }

    private var isRolledOut: Bool {
        switch workload.kind {
        case .pod, .job, .cronJob: return true
        case .daemonSet:
            let status = AppsV1.DaemonSet(workload).status
            return status.observedGeneration >= workload.generation
                && min(status.updatedNumberScheduled, status.numberReady)
                    >= status.desiredNumberScheduled
        default:
            // The other kinds have these fields in the same places.
            let set = AppsV1.Deployment(workload)
            let (status, wanted) = (set.status, set.spec.replicas ?? 1)
            let hasVersions = workload.kind == .deployment || workload.kind == .statefulSet
            return status.observedGeneration >= workload.generation && !set.spec.paused
                && status.readyReplicas >= wanted
                && (!hasVersions || status.updatedReplicas >= status.replicas)
        }
    }
}

extension Object {
    /// Nil unless this pod is ready.
    var readySince: WallTime? {
        CoreV1.Pod(self).status.conditions.first { $0.type == "Ready" && $0.status == "True" }?
            .lastTransitionTime
    }
}

extension RecordedPast {
    /// Nil if the workload did not exist.
    func state(of id: ObjectID, at revision: Int64, withEvents: Bool) async throws(APIError)
        -> WorkloadState?
    {
        guard let workload = try await objects(id, at: revision).first else { return nil }
        let start = (id.kind == .pod ? id.name : id.name + "-").prefix(WorkloadState.stemLength)
        var stems = [ResourceKind.replicaSet, .job, .pod].map {
            ObjectID($0, id.namespace, String(start))
        }
        if withEvents {
            stems += [String(start), id.name + "."].map { ObjectID(.event, id.namespace, $0) }
        }
        var nearby: [(object: Object, created: Int64)] = []
        for stem in stems { nearby += try await objects(startingWith: stem, at: revision) }
        return WorkloadState(workload, nearby: nearby)
    }
}
