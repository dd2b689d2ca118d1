public import Basics
import Documents
import Kinds
public import Objects

/// Turns records into Event objects; the same record again raises the count of the one before.
///
/// Pure: what it has written it remembers, up to a limit, so nothing is read back.
public struct EventRecorder: Sendable {
    /// Remembered events; the older half is forgotten when there are more.
    public static let rememberedMax = 4096
    /// A repeat after this long is an event of its own.
    public static let repeatSecondsMax: Int64 = 600

    private struct Key: Hashable {
        var component: String
        var record: EventRecord

        func hash(into hasher: inout Hasher) {
            hasher.combine(record.uid)
            hasher.combine(record.message)
        }
    }
    private struct Known {
        var name: String
        var count: Int64
        var first: WallTime
        var last: WallTime
    }

    private var known: [Key: Known] = [:]
    private var older: [Key: Known] = [:]

    public init() {}

    /// The Event object to put for a record; `suffix` makes a new one's name its own.
    public mutating func event(
        for record: EventRecord, component: String, now: WallTime, suffix: String, uid: String
    ) -> Object {
        var normalized = record
        normalized.revision = 0
        let key = Key(component: component, record: normalized)
        let fresh = Known(
            name: record.regarding.name + "." + suffix, count: 0, first: now, last: now)
        var state: Known = known[key] ?? older[key] ?? fresh
        if now.seconds - state.last.seconds > Self.repeatSecondsMax { state = fresh }
        state.count += 1
        state.last = now
        known[key] = state
        if known.count >= Self.rememberedMax / 2 {
            swap(&known, &older)
            known.removeAll(keepingCapacity: true)
        }
        return object(record, component, state, uid)
    }

    private func object(
        _ record: EventRecord, _ component: String, _ state: Known, _ uid: String
    ) -> Object {
        let first: JSON = .string(state.first.rfc3339)
        var involved: JSON = [
            "kind": .string(record.regarding.kind.kind),
            "name": .string(record.regarding.name),
            "uid": .string(record.uid),
            "apiVersion": .string(record.regarding.kind.apiVersion),
        ]
        if !record.regarding.namespace.isEmpty {
            involved["namespace"] = .string(record.regarding.namespace)
        }
        if record.revision > 0 { involved["resourceVersion"] = .string(String(record.revision)) }
        return Object(
            kind: .event,
            json: [
                "kind": "Event",
                "apiVersion": "v1",
                "metadata": [
                    "name": .string(state.name),
                    "namespace": .string(record.namespace),
                    "uid": .string(uid),
                    "creationTimestamp": first,
                ],
                "involvedObject": involved,
                "reason": .string(record.reason),
                "message": .string(record.message),
                "source": ["component": .string(component)],
                "firstTimestamp": first,
                "lastTimestamp": state.count == 1 ? first : .string(state.last.rfc3339),
                "count": .integer(state.count),
                "type": .string(record.kind.rawValue),
                "eventTime": .null,
                "reportingComponent": .string(component),
                "reportingInstance": "",
            ])
    }
}
