import AgentCore
import Basics
import Documents
import DriverClient
import Host
import Logging
import Objects
import PodRuntime
import Reconciling
import Views
import Volumes

/// Keeps one pod's file work from holding up the others.
extension NodeAgent {
    /// The volumes that lie in the pod's own directory.
    private static let ownVolumeKinds: [String] = [
        "projected", "configMap", "secret", "downwardAPI", "emptyDir",
    ]

    /// Runs short blocking work on a pod's values; a crash in it counts against the pod.
    func guarded<Value: Sendable>(_ pod: Object, _ body: @escaping @Sendable () throws -> Value)
        async throws(RuntimeError) -> Value
    {
        try await guarded(pod, as: nil, unless: Watched(false)) { _ in try body() }
    }

    /// The same for work that touches the pod's volumes, if it has a `name`. Where one of them lies
    /// outside the pod's directory, the work has a thread of its own and a deadline.
    func guarded<Value: Sendable>(
        _ pod: Object, as name: String?, unless isObsolete: Watched<Bool>,
        _ body: @escaping @Sendable (_ isStopped: @escaping @Sendable () -> Bool) throws -> Value
    ) async throws(RuntimeError) -> Value {
        let work: @Sendable (@escaping @Sendable () -> Bool) throws -> Value = {
            [crashGuard] isStopped in
            guard let result = crashGuard.run(pod, { Result { try body(isStopped) } }) else {
                throw RuntimeError(CrashGuard.eventReason, "the pod crashed the agent twice")
            }
            return try result.get()
        }
        let staysInside: Bool = CoreV1.Pod(pod).spec.volumes.allSatisfy { volume in
            Self.ownVolumeKinds.contains { volume.json[$0] != nil }
        }
        guard let name, !staysInside else {
            return try await runtime.host.blocking("CreateContainerError") { try work { false } }
        }
        do {
            return try await runtime.host.fileWork.run(
                name, of: pod.uid, .setUp, unless: isObsolete, work)
        } catch {
            let failure = error as? RuntimeError ?? RuntimeError("CreateContainerError", error)
            guard failure.reason == "Timeout" else { throw failure }
            throw RuntimeError("CreateContainerError", failure.message)
        }
    }

    /// After a failure, the results depend on the runtime's records until a server has them.
    func saveResults(_ containers: [RuntimeContainer], of uid: String) async {
        let directory: PodDirectory = runtime.host.pod(uid)
        do {
            try await runtime.host.fileWork.run("the record of its results", of: uid, .setUp) { _ in
                try directory.save(results: containers)
            }
        } catch {
            configuration.log.warning(
                "pod \(uid): cannot record how its containers ended: \(error)")
        }
    }

    /// Returns when no work that has missed its deadline can write or mount for the pod any more.
    func finishFileWork(of uid: String) async {
        let pod: Object? = knownPods.withLock { $0[uid] }
        let wasBusy: Bool = await runtime.host.fileWork.finish(uid) { name in
            let message: String = "the pod's clean-up waits for \(name)"
            guard let pod else { return configuration.log.warning("pod \(uid): \(message)") }
            events.record(PodEvent("FailedKillPod", message, isWarning: true), pod: pod)
        }
        if wasBusy, let pod { await unpinAll(of: pod) }
    }

    func unpinAll(of pod: Object) async {
        for container in PodDescription(pod).all { await unpin(container.name, of: pod.uid) }
    }

    static func mountWork(of container: String) -> String { "the mounts of \(container)" }

    /// Where a container's subPaths are mounted while it starts. It is outside the data directory,
    /// so that removing that never reaches into a volume.
    static func pins(of container: String, in uid: String) -> String {
        "/run/martlet/subpaths/\(uid)_\(container)"
    }

    /// What is left after a failure goes at the container's next start, or with `finishFileWork`.
    func unpin(_ container: String, of uid: String) async {
        let pins: String = Self.pins(of: container, in: uid)
        guard Files.exists(pins) else { return }
        try? await runtime.host.fileWork.run(
            Self.mountWork(of: container), of: uid, .setUp, within: .seconds(10)
        ) { _ in try VolumeTree.unpinAll(in: pins) }
    }
}
