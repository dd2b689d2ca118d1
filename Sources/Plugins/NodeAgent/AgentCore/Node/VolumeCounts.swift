/// How many volumes a node's pods use, and how many of those are set up.
package struct VolumeCounts: Sendable, Equatable {
    package var desired: Int
    package var actual: Int

    package init(desired: Int = 0, actual: Int = 0) {
        self.desired = desired
        self.actual = actual
    }
}

extension NodeCore {
    /// A pod's volumes are set up together, except those that only ephemeral containers use.
    package var volumeCounts: VolumeCounts {
        var counts = VolumeCounts()
        for entry in pods.values where entry.lifecycle.sandboxStop != .done {
            let life: PodLifecycle = entry.lifecycle
            counts.desired += life.pod.usedVolumes.count
            // An earlier agent may have set them up.
            guard life.volumes == .done || life.records.contains(where: { $0.runningID != nil })
            else { continue }
            let pending: Set<String> = life.pod.debugVolumes.subtracting(life.readyDebugVolumes)
            counts.actual += life.pod.usedVolumes.subtracting(pending).count
        }
        return counts
    }
}
