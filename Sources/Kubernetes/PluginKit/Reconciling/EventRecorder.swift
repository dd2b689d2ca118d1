public import Basics
import Documents
import Kinds
public import Objects

/// Who reports an event.
public struct EventSource: Sendable, Hashable {
    public var component: String
    /// Empty for the control plane.
    public var host: String

    public init(component: String, host: String = "") {
        self.component = component
        self.host = host
    }
}

/// Turns records into Event objects, and keeps their number down as Kubernetes does.
///
/// A repeat raises the count of the earlier Event. From the tenth different message for one reason
/// on, records share a combined Event. A source may write 25 Events of each type about an object
/// at once, and then one every five minutes; what it holds back still counts.
///
/// Pure: what it has written it remembers, up to a limit, so nothing is read back.
public struct EventRecorder: Sendable {
    private struct Subject: Hashable {
        let regarding: ObjectReference
        let uid: String

        func hash(into hasher: inout Hasher) {
            hasher.combine(uid)
            hasher.combine(regarding.name)
        }
    }

    /// One Event object.
    private struct Series {
        let reason: String
        /// Nil for a combined Event.
        let message: String?
        let fieldPath: String
        let name: String
        let uid: String
        let first: WallTime
        var count: Int64 = 0
        var last: MonotonicTime
    }

    /// What one source has written about an object, in Events of one type.
    private struct Memory {
        let source: EventSource
        let kind: EventRecord.Kind
        var series: [Series] = []
        /// When the whole burst is available again.
        var restedAt: MonotonicTime = MonotonicTime(nanoseconds: 0)

        mutating func takeTurn(_ clock: MonotonicTime) -> Bool {
            let end = max(restedAt, clock).advanced(milliseconds: refillMilliseconds)
            guard end.milliseconds(since: clock) <= burst * refillMilliseconds else { return false }
            restedAt = end
            return true
        }

        /// The position of the series that the record continues, or whether a new one is combined.
        func place(of record: EventRecord) -> (index: Int?, isCombined: Bool) {
            let similar: [Int] = series.indices.filter { series[$0].reason == record.reason }
            let same: [Int] = similar.filter { series[$0].message == record.message }
            if !same.isEmpty {
                return (same.first { series[$0].fieldPath == record.fieldPath }, false)
            }
            if let index = similar.first(where: { series[$0].message == nil }) {
                return (index, true)
            }
            return (nil, Set(similar.map { series[$0].message }).count >= messagesMax)
        }
    }

    /// The older half is forgotten when there are more.
    private static let subjectsMax: Int = 4096
    private static let seriesMax: Int = 64
    /// A repeat after this long is an Event of its own.
    private static let seriesMilliseconds: UInt64 = 600_000
    private static let messagesMax: Int = 9
    private static let burst: UInt64 = 25
    private static let refillMilliseconds: UInt64 = 300_000

    private var known: [Subject: [Memory]] = [:]
    private var older: [Subject: [Memory]] = [:]
    private var lastNumber: UInt64 = 0

    public init() {}

    /// The Event objects to put for these records, each at most once. `now` is what they show;
    /// `clock` measures the intervals.
    public mutating func events(
        for records: [EventRecord], from source: EventSource, now: WallTime, clock: MonotonicTime,
        using random: inout some RandomNumberGenerator
    ) -> [Object] {
        var events: [Object] = []
        var positions: [String: Int] = [:]
        for record in records {
            let subject = Subject(regarding: record.regarding, uid: record.uid)
            var memories: [Memory] = take(subject) ?? []
            let index: Int? = memories.firstIndex { $0.source == source && $0.kind == record.kind }
            var memory: Memory =
                index.map { memories.remove(at: $0) } ?? Memory(source: source, kind: record.kind)
            let series: Series = count(record, in: &memory, now, clock, &random)
            if let position: Int = series.count > 1 ? positions[series.name] : nil {
                _ = memory.takeTurn(clock)
                events[position] = Self.object(record, source, series, now)
            } else if memory.takeTurn(clock) {
                positions[series.name] = events.count
                events.append(Self.object(record, source, series, now))
            }
            memories.append(memory)
            known[subject] = memories
            if known.count >= Self.subjectsMax / 2 {
                swap(&known, &older)
                known.removeAll(keepingCapacity: true)
            }
        }
        return events
    }

    /// Drops what it remembers of an object that has been deleted.
    public mutating func forget(_ object: ObjectReference, uid: String) {
        _ = take(Subject(regarding: object, uid: uid))
    }

    private mutating func take(_ subject: Subject) -> [Memory]? {
        known.removeValue(forKey: subject) ?? older.removeValue(forKey: subject)
    }

    private mutating func count(
        _ record: EventRecord, in memory: inout Memory, _ now: WallTime, _ clock: MonotonicTime,
        _ random: inout some RandomNumberGenerator
    ) -> Series {
        memory.series.removeAll { $0.last.advanced(milliseconds: Self.seriesMilliseconds) < clock }
        let (index, isCombined): (Int?, Bool) = memory.place(of: record)
        var series: Series =
            index.map { memory.series.remove(at: $0) }
            ?? Series(
                reason: record.reason, message: isCombined ? nil : record.message,
                fieldPath: record.fieldPath, name: name(record, now, random.next()),
                uid: Names.uid(using: &random), first: now, last: clock)
        series.count += 1
        series.last = clock
        if memory.series.count == Self.seriesMax { memory.series.removeFirst() }
        memory.series.append(series)
        return series
    }

    /// Names sort by time. The random digits keep two sources apart within one microsecond.
    private mutating func name(_ record: EventRecord, _ now: WallTime, _ noise: UInt64) -> String {
        let nanoseconds = UInt64(clamping: now.microseconds) &* 1000 &+ noise % 1000
        lastNumber = max(lastNumber &+ 1, nanoseconds)
        var stem: Substring = record.regarding.name.prefix(236)
        while stem.last == "-" || stem.last == "." { stem.removeLast() }
        return "\(stem).\(String(lastNumber, radix: 16))"
    }

    private static func object(
        _ record: EventRecord, _ source: EventSource, _ series: Series, _ now: WallTime
    ) -> Object {
        let first: JSON = .string(series.first.rfc3339)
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
        if !series.fieldPath.isEmpty { involved["fieldPath"] = .string(series.fieldPath) }
        var origin: JSON = ["component": .string(source.component)]
        if !source.host.isEmpty { origin["host"] = .string(source.host) }
        return Object(
            kind: .event,
            json: [
                "kind": "Event",
                "apiVersion": "v1",
                "metadata": [
                    "name": .string(series.name),
                    "namespace": .string(record.namespace),
                    "uid": .string(series.uid),
                    "creationTimestamp": first,
                ],
                "involvedObject": involved,
                "reason": .string(record.reason),
                "message": .string(
                    series.message ?? "(combined from similar events): " + record.message),
                "source": origin,
                "firstTimestamp": first,
                "lastTimestamp": series.count == 1 ? first : .string(now.rfc3339),
                "count": .integer(series.count),
                "type": .string(record.kind.rawValue),
                "eventTime": .null,
                "reportingComponent": .string(source.component),
                "reportingInstance": .string(source.host),
            ])
    }
}
