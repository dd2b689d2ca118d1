package import Basics
import PluginCore
package import Reconciling

/// The objects whose status is due. Namespaces take turns. Pure.
package struct StatusQueue: Sendable {
    /// For one object. Hosts whose views differ must not keep the store busy.
    private static let writesPerSecondMax: Int = 4

    private var turns: PluginCore.WorkQueue<String> = PluginCore.WorkQueue()
    private var keys: [String: PluginCore.WorkQueue<ObjectReference>] = [:]
    /// In the present second.
    private var writes: [ObjectReference: Int] = [:]
    /// Until that second ends.
    private var held: Set<ObjectReference> = []
    private var secondEnd: MonotonicTime = MonotonicTime(nanoseconds: 0)

    package init() {}

    /// When `take` has another key without an `add`; nil for never.
    package var nextTime: MonotonicTime? { held.isEmpty ? nil : secondEnd }

    package mutating func add(_ key: ObjectReference) {
        keys[key.namespace, default: PluginCore.WorkQueue()].add(key)
        turns.add(key.namespace)
    }

    package mutating func take(now: MonotonicTime) -> ObjectReference? {
        if secondEnd <= now {
            for key in held.sorted() { add(key) }
            (writes, held, secondEnd) = ([:], [], now.advanced(milliseconds: 1_000))
        }
        while let namespace = turns.take() {
            guard let key = keys[namespace]?.take() else { continue }
            if keys[namespace]?.isEmpty == true {
                keys[namespace] = nil
            } else {
                turns.add(namespace)
            }
            if writes[key, default: 0] < Self.writesPerSecondMax { return key }
            held.insert(key)
        }
        return nil
    }

    package mutating func wrote(_ key: ObjectReference) { writes[key, default: 0] += 1 }

    /// The key returns in the next second.
    package mutating func failed(_ key: ObjectReference) {
        writes[key] = Self.writesPerSecondMax
        held.insert(key)
    }
}
