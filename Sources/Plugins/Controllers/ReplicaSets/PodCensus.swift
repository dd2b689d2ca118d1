import Basics
import Documents
import Objects
import Views

/// Counts of one controller's pods. Its size does not depend on the number of equal replicas.
struct PodCensus {
    /// What the census reads of a pod.
    struct Entry: Equatable {
        let labels: JSON?
        let isActive: Bool
        let isTerminating: Bool
        let isReady: Bool
        let readySince: WallTime?

        init(_ pod: Object) {
            let hasEnded: Bool = pod.podHasEnded
            labels = CoreV1.Pod(pod).metadata.storedLabels
            isTerminating = !hasEnded && pod.isBeingDeleted
            isActive = !hasEnded && !isTerminating
            isReady = isActive && pod.podIsReady
            readySince = isReady ? pod.podReadySince : nil
        }
    }

    private(set) var total: Int = 0
    private(set) var active: Int = 0
    private(set) var ready: Int = 0
    var terminating: Int = 0
    /// Ready pods by when they became ready.
    private(set) var readySince: [WallTime: Int] = [:]
    private var activeByLabels: [JSON?: Int] = [:]
    private var inactiveByLabels: [JSON?: Int] = [:]

    /// A negative amount removes pods.
    mutating func add(_ pod: Entry, _ amount: Int = 1) {
        total += amount
        if pod.isActive {
            active += amount
            activeByLabels.adjust(pod.labels, by: amount)
        } else {
            inactiveByLabels.adjust(pod.labels, by: amount)
        }
        if pod.isTerminating { terminating += amount }
        if pod.isReady { ready += amount }
        if let time: WallTime = pod.readySince { readySince.adjust(time, by: amount) }
    }

    func activeCount(matching selector: LabelSelector) -> Int {
        activeByLabels.reduce(0) { selector.matches(labels: $1.key) ? $0 + $1.value : $0 }
    }

    func allMatch(_ selector: LabelSelector) -> Bool {
        activeCount(matching: selector) == active
            && inactiveByLabels.keys.allSatisfy { selector.matches(labels: $0) }
    }
}

extension Dictionary where Value == Int {
    /// Changes a count, and drops it at zero.
    mutating func adjust(_ key: Key, by amount: Int) {
        guard let position: Index = index(forKey: key) else {
            if amount != 0 { self[key] = amount }
            return
        }
        values[position] += amount
        if values[position] == 0 { remove(at: position) }
    }
}
