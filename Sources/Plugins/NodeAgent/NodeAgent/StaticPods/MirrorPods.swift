import Basics
import Documents
import Kinds
import Objects
import PodRules
import PodRuntime
import Reconciling

/// Shows static pods in the API. They run whether or not this succeeds.
struct MirrorPods: Sendable {
    private struct State: Sendable {
        /// Static pods with their status, by key.
        var pods: [Bytes: Object] = [:]
        var changed: Set<Bytes> = []
    }

    let access: ObjectAccess
    let nodeName: String
    private let state: Watched<State> = Watched(State())

    func show(_ pod: Object?, at key: Bytes) {
        state.update { state in
            state.pods[key] = pod
            state.changed.insert(key)
        }
    }

    /// A mirror pod was written in the store, or any pod was removed from it.
    func storeChanged(_ key: Bytes, isMirror: Bool) {
        state.update { state in
            if isMirror || state.pods[key] != nil { state.changed.insert(key) }
        }
    }

    func checkAll() {
        state.update { state in state.changed = state.changed.union(state.pods.keys) }
    }

    func run() async {
        while !Task.isCancelled {
            await state.wait { !$0.changed.isEmpty }
            var hasFailed: Bool = false
            for key in state.update({ exchange(&$0.changed, with: []) }) {
                if (try? await synchronize(key)) == true { continue }
                storeChanged(key, isMirror: true)
                hasFailed = true
            }
            if hasFailed { try? await Task.sleep(for: .seconds(2)) }
        }
    }

    /// Takes one step; the watch event of that write leads to the next.
    private func synchronize(_ key: Bytes) async throws -> Bool {
        let pod: Object? = state.value.pods[key]
        let result: ObjectAccess.WriteResult
        if var mirror = try await access.get(key) {
            guard let uid = StaticPod.mirrored(by: mirror) else { return true }
            if let pod, pod.uid == uid, !mirror.isBeingDeleted {
                if mirror.status == pod.status { return true }
                mirror.status = pod.status
                result = await access.put(mirror)
            } else {
                result = await access.delete(mirror)
            }
        } else {
            guard let pod else { return true }
            let node: Object = try await access.require(.node, namespace: "", name: nodeName)
            var random = SystemRandomNumberGenerator()
            result = await access.put(
                StaticPod.mirror(of: pod, on: node, uid: Names.uid(using: &random)))
        }
        guard case .written = result else { return false }
        return true
    }
}
