/// Until a server has a pod's status, only the node knows that a container has done its work. A
/// power cut can take the runtime's record of that, and with it the container's success.
extension NodeCore {
    /// Has the shell save the results that are new.
    mutating func saveResults(of lifecycle: PodLifecycle, uid: String) {
        let new: [RuntimeContainer] = lifecycle.results().filter { result in
            results[uid]?.contains { $0.id == result.id } != true
        }
        guard !new.isEmpty else { return }
        results[uid, default: []] += new
        effects.append(.saveResults(new, uid: uid))
    }

    /// The runtime's containers of a pod, where a saved result replaces the record of its attempt.
    func withResults(_ listed: [RuntimeContainer], of uid: String) -> [RuntimeContainer] {
        guard let saved: [RuntimeContainer] = results[uid] else { return listed }
        let others: [RuntimeContainer] = listed.filter { container in
            !saved.contains { $0.id == container.id }
        }
        return (others + saved).sorted { ($0.name, $0.attempt) < ($1.name, $1.attempt) }
    }
}
