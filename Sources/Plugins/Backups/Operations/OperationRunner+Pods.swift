import Basics
import Host
import Kinds
import Objects
import PodRules
import Rewinding

/// The steps that stop pods, and let them run again.
extension OperationRunner {
    /// A pod may take so long beyond its grace period to end.
    private static let stopSeconds: UInt64 = 60

    private struct NotStopped: Error, CustomStringConvertible {
        let description: String
    }

    private var heldVolumes: [String] { operation.parts.flatMap(\.volumes).compactMap(\.replaces) }

    /// The pods are noted before any is deleted, and no new one starts under the hold.
    func hold() async throws -> Outcome {
        for name in heldVolumes {
            guard let volume: Object = try await site.object(.persistentVolume, "", name),
                VolumeHold.holder(of: volume) != operation.id
            else { continue }
            // The hold of a restore also waits for pods that this move would not stop.
            guard volume.annotation("martlet.io/swap-hold") == nil else {
                if secondsInStep < Self.stopSeconds { return .waiting }
                throw Interruption("the pods from before a restore have not stopped")
            }
            guard try await setHold(true, on: volume) else { return .waiting }
        }
        let part: StoredOperation.Part = operation.parts[0]
        let pods: [Object] = try await site.pods(in: part.namespace)
        operation.pods = NotedPod.users(of: part.volumes.map(\.claim), among: pods).map(
            NotedPod.init)
        operation.log.append("stopping \(counted(operation.pods.count, "pod"))")
        return .next(.stop)
    }

    /// Ends the holds. A volume without one is changed all the same, so that a hold which is still
    /// on its way is refused. False if it has to be done again.
    func releaseVolumes() async throws -> Bool {
        for name in heldVolumes {
            guard var volume: Object = try await site.object(.persistentVolume, "", name) else {
                continue
            }
            if VolumeHold.holder(of: volume) == nil, operation.failure != nil {
                do {
                    guard try await setHold(true, on: volume),
                        let held: Object = try await site.object(.persistentVolume, "", name)
                    else { return false }
                    volume = held
                } catch let refusal as APIError where !Self.isPassing(refusal) {
                    continue
                }
            }
            guard VolumeHold.holder(of: volume) == operation.id else { continue }
            guard try await setHold(false, on: volume) else { return false }
        }
        return true
    }

    /// False if the volume has changed since it was read. It was read before the turn is checked,
    /// so the write cannot overtake that of a later runner.
    private func setHold(_ isHeld: Bool, on volume: Object) async throws -> Bool {
        try await requireTurn()
        let message: String? = isHeld ? VolumeHold.message(of: operation.id) : nil
        return try await passingOver([404, 409]) { try await site.setMessage(message, of: volume) }
    }

    func stop() async throws -> Outcome {
        var isWaiting: Bool = false
        for pod in operation.pods {
            guard let left: Object = try await delete(pod), !left.hasFinished else { continue }
            guard secondsInStep < pod.graceSeconds.saturatingAdd(Self.stopSeconds) else {
                throw NotStopped(description: "pod/\(pod.name) has not stopped")
            }
            isWaiting = true
        }
        guard !isWaiting else { return .waiting }
        operation.log.append("copying the rest and verifying")
        return .next(.copyRest)
    }

    /// A noted pod that still runs is replaced too, because its deletion may be on its way.
    func restart() async throws -> Outcome {
        for pod in operation.pods {
            if let successor: Object = pod.successor {
                do {
                    guard try await delete(pod) == nil else { continue }
                    try await create(successor)
                } catch let refusal as APIError where !Self.isPassing(refusal) {
                    // The pod cannot be deleted, so it still runs.
                }
            }
            operation.pods.removeAll { $0 == pod }
        }
        guard let first: NotedPod = operation.pods.first else { return .next(.discard) }
        let line: String =
            "pod/\(first.name) has not stopped, so it cannot start again; if its node is lost, run"
            + " `martlet node remove NAME`"
        if secondsInStep >= first.graceSeconds.saturatingAdd(Self.stopSeconds),
            !operation.log.contains(line)
        {
            operation.log.append(line)
        }
        return .waiting
    }

    private func create(_ pod: Object) async throws {
        do {
            try await passingOver([409]) { try await site.create(pod: pod) }
        } catch let refusal as APIError where !Self.isPassing(refusal) {
            operation.problems.append(
                "pod/\(pod.name) is not back (\(refusal.message)); once that is put right, run"
                    + " `martlet undo pod/\(pod.name) -n \(pod.namespace)`")
        }
    }

    /// Returns the pod as it was before, or nil if it is gone.
    private func delete(_ pod: NotedPod) async throws -> Object? {
        guard let found: Object = try await site.object(.pod, pod.namespace, pod.name),
            found.uid == pod.uid
        else { return nil }
        if !found.isBeingDeleted {
            try await passingOver([404, 409]) { try await site.delete(pod) }
        }
        return found
    }

    /// False if the API has answered with one of these codes.
    @discardableResult
    private func passingOver(_ codes: [Int], _ body: () async throws -> Void) async throws -> Bool {
        do { try await body() } catch let error as APIError where codes.contains(error.code) {
            return false
        }
        return true
    }
}
