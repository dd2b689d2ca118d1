import Basics
import Documents
import Kinds
package import Objects
import Resources
import Views

/// One attempt to give a pod its volumes and devices, one after the other.
struct VolumeSetup: Sendable {
    enum Stage: Sendable { case resolve, permission, mounts, devices, claims, done }
    enum Wait: Sendable { case shell, permission, holdings, node }

    let since: MonotonicTime
    var stage: Stage = .resolve
    var waitsFor: Wait?
    var failure: RuntimeError?
    /// Its mounts and the claims are those that are still to be asked for.
    var volumes: ResolvedVolumes = ResolvedVolumes()
    var claims: [PreparedClaim] = []
    /// The ids of the images that it has fetched, by their volumes' names.
    var images: [String: String] = [:]
    var hasReadNode: Bool = false
}

extension NodeCore {
    /// On the Node: the resources that device plugins provide, separated by commas. A node that
    /// has lost its own records learns from it that a pod has to wait for a plugin.
    package static let deviceResourcesAnnotation: String = "martlet.io/device-plugin-resources"

    /// The names in that annotation.
    package static func deviceResources(of node: Object?) -> Set<String> {
        Set(
            (node?.annotation(deviceResourcesAnnotation) ?? "").split(separator: ",").map(
                String.init))
    }

    /// The resources whose devices the pod's status shows.
    static func shownResources(of pod: Object) -> Set<String> {
        let status = CoreV1.Pod(pod).status
        let statuses = status.containerStatuses + status.initContainerStatuses
        return Set(statuses.flatMap(\.allocatedResourcesStatus).map(\.name))
    }

    mutating func continueSetup(of uid: String) {
        guard let entry: Entry = pods[uid], var setup: VolumeSetup = entry.setup,
            setup.waitsFor != .shell
        else { return }
        if entry.lifecycle.endingSince != nil {
            setup.failure = RuntimeError(RuntimeError.interrupted, "the pod has ended")
        }
        while setup.failure == nil, setup.waitsFor == nil, setup.stage != .done {
            advance(&setup, of: entry)
        }
        let failure: RuntimeError? = setup.failure
        guard failure != nil || setup.stage == .done else {
            pods[uid]?.setup = setup
            return
        }
        pods[uid]?.setup = nil
        effects.append(.volumesTimed(since: setup.since, succeeded: failure == nil))
        var reason: String = failure?.reason ?? ""
        if let failure, reason == RuntimeError.attachmentLimit {
            apply(uid) { lifecycle, now, _ in lifecycle.fail(failure, now: now) }
            reason = "FailedMount"
        }
        apply(uid) { lifecycle, now, _ in
            lifecycle.volumesPrepared(failure: failure?.message, reason: reason, now: now)
        }
        startOver(uid)
    }

    private mutating func advance(_ setup: inout VolumeSetup, of entry: Entry) {
        let (pod, uid) = (entry.object, entry.object.uid)
        switch setup.stage {
        case .resolve:
            setup.stage = .permission
            let isExternal: Bool = CoreV1.Pod(pod).spec.volumes.contains {
                $0.persistentVolumeClaim.exists || $0.ephemeral.exists || $0.csi.exists
                    || $0.nfs.exists
            }
            guard isExternal else { return }
            setup.waitsFor = .shell
            begin(.resolveVolumes, for: uid)
        case .permission:
            if mayStart(entry, setup.volumes) {
                setup.stage = .mounts
            } else {
                setup.waitsFor = .permission
            }
        case .mounts where !setup.volumes.mounts.isEmpty:
            setup.waitsFor = .holdings
            holdings.mount(setup.volumes.mounts.removeFirst(), pod: uid)
        case .mounts:
            (setup.stage, setup.waitsFor) = (settings.givesDevices ? .devices : .claims, .shell)
            begin(.layOutVolumes(claims: setup.volumes.claims, images: setup.images), for: uid)
        case .devices:
            guard hasDevices(&setup, entry) else { return }
            setup.stage = .claims
            guard pod.claimsDevices else { return }
            setup.waitsFor = .shell
            begin(.readClaims, for: uid)
        case .claims where !setup.claims.isEmpty:
            let claim: PreparedClaim = setup.claims.removeFirst()
            setup.waitsFor = .holdings
            holdings.request(.prepare(claim), subject: claim.key, pod: uid)
        case .claims, .done: setup.stage = .done
        }
    }

    // MARK: Answers

    mutating func resumeSetup(of uid: String, after wait: VolumeSetup.Wait, failure: RuntimeError?)
    {
        guard pods[uid]?.setup?.waitsFor == wait else { return }
        pods[uid]?.setup?.waitsFor = nil
        pods[uid]?.setup?.failure = failure
        dueSetups.append(uid)
    }

    mutating func volumesResolved(_ result: Result<ResolvedVolumes, RuntimeError>, of uid: String) {
        do {
            pods[uid]?.setup?.volumes = try result.get()
            resumeSetup(of: uid, after: .shell, failure: nil)
        } catch {
            resumeSetup(of: uid, after: .shell, failure: error)
        }
    }

    mutating func claimsRead(_ result: Result<[PreparedClaim], RuntimeError>, of uid: String) {
        do {
            pods[uid]?.setup?.claims = try result.get()
            resumeSetup(of: uid, after: .shell, failure: nil)
        } catch {
            resumeSetup(of: uid, after: .shell, failure: error)
        }
    }

    mutating func volumesLaidOut(_ failure: RuntimeError?, of uid: String) {
        guard pods[uid]?.lifecycle.isRefreshingVolumes == true else {
            return resumeSetup(of: uid, after: .shell, failure: failure)
        }
        apply(uid) { lifecycle, now, _ in
            lifecycle.volumesPrepared(
                failure: failure?.message, reason: failure?.reason ?? "", now: now)
        }
    }

    mutating func fetchImage(ofVolume name: String, of uid: String) {
        guard let entry: Entry = pods[uid], entry.lifecycle.endingSince == nil,
            let volume = CoreV1.Pod(entry.object).spec.volumes.first(where: { $0.name == name })
        else { return volumesLaidOut(RuntimeError(RuntimeError.interrupted, ""), of: uid) }
        pulls.request(
            volume.image.reference, policy: volume.image.pullPolicy, for: .volume(name),
            of: entry.object)
    }

    // MARK: Permission

    /// A pod saved on disk may have been deleted since, and two pods of one StatefulSet ordinal
    /// must never run together, even on one node.
    private mutating func mayStart(_ entry: Entry, _ volumes: ResolvedVolumes) -> Bool {
        let pod: Object = entry.object
        if ClusterMutant.isOn(.podsShareOneQueue), holdings.isBusy { return false }
        if entry.isUnconfirmed,
            let risk: String = settings.node.offlineStart.objection(to: pod, volumes: volumes)
        {
            let text: String = "pod \(pod.namespace)/\(pod.name) waits for a server: \(risk)"
            effects.append(.log(warning: text))
            return false
        }
        return pod.controllerOwner?.kind != "StatefulSet"
            || !pods.contains { uid, other in
                uid != pod.uid && other.object.name == pod.name
                    && other.object.namespace == pod.namespace
                    && other.lifecycle.records.contains(where: \.isActive)
            }
    }

    /// Lets a pod that lacked permission begin again, with fresh reads.
    mutating func reconsider(_ uid: String) {
        guard pods[uid]?.setup?.waitsFor == .permission else { return }
        pods[uid]?.setup = VolumeSetup(since: now)
        dueSetups.append(uid)
    }

    // MARK: Devices

    /// Whether each container has the devices of its plugins. If not, it asks for the next ones.
    private mutating func hasDevices(_ setup: inout VolumeSetup, _ entry: Entry) -> Bool {
        let pod: Object = entry.object
        let wanted: Set<String> = Holdings.extendedResources(of: pod)
        guard !wanted.isEmpty else { return true }
        // The node's own list may be lost, so the Node and the pod's status are evidence too.
        let provided: Set<String> = deviceResources.union(Self.deviceResources(of: node.object))
            .union(entry.shownResources)
        if let need = holdings.nextNeed(of: pod, among: wanted.intersection(provided)) {
            setup.waitsFor = .holdings
            holdings.request(.grant(need), subject: need.resource, pod: pod.uid)
            return false
        }
        // Any other resource is the operator's, and needs no device. Only the Node can tell.
        guard node.object == nil, !wanted.isSubset(of: provided), !entry.isStatic,
            !resumed.contains(pod.uid), entry.lifecycle.sandbox != .done
        else { return true }
        if setup.hasReadNode {
            setup.failure = RuntimeError("FailedAllocateDevices", "cannot read the Node")
        } else {
            (setup.waitsFor, setup.hasReadNode) = (.node, true)
            readNode()
        }
        return false
    }
}
