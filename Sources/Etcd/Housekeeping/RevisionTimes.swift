package import Basics
package import Documents

/// Remembers which revision was a member's newest at which time, for `martlet store undo`.
///
/// The keyspace stores no times, so the member looks at its revision at short intervals. A time
/// between two looks that saw different revisions has no exact answer, and `bounds` says so. Old
/// records are thinned out, which widens such a gap to at most a hundredth of its age.
package struct RevisionTimes: Sendable, Equatable {
    /// The store had reached a revision at a time.
    package struct Sighting: Sendable, Equatable {
        package let revision: Int64
        package let time: WallTime

        package init(revision: Int64, time: WallTime) {
            (self.revision, self.time) = (revision, time)
        }
    }

    /// What is known about a time. It is exact if both sightings are of the same revision.
    package struct Bounds: Sendable, Equatable {
        /// The last sighting that is not after the time.
        package let before: Sighting
        /// The first sighting that is not before it. Nil if the record ends earlier.
        package let after: Sighting?
    }

    /// One revision, with the first and the last time at which it was the newest.
    private struct Span: Sendable, Equatable {
        let revision: Int64
        let first: WallTime
        var last: WallTime
    }

    package static let intervalMilliseconds: UInt64 = 500
    package static let spansMax: Int = 4096
    private static let pauseMicroseconds: Int64 = 2_000_000

    /// In the order of both their times and their revisions.
    private var spans: [Span] = []
    private var previousLook: WallTime?

    /// Without a usable `saved` state, the record starts empty.
    package init(saved: JSON? = nil) {
        guard let saved, saved["format"] == 1 else { return }
        for entry in saved["spans"]?.elements ?? [] {
            guard let revision: Int64 = entry[0]?.intValue, let first: Int64 = entry[1]?.intValue,
                let last: Int64 = entry[2]?.intValue, revision > spans.last?.revision ?? 0,
                first >= spans.last?.last.microseconds ?? 0, last >= first
            else {
                spans = []
                return
            }
            spans.append(
                Span(
                    revision: revision, first: WallTime(microseconds: first),
                    last: WallTime(microseconds: last)))
        }
    }

    package var saved: JSON {
        let entries: [JSON] = spans.map {
            .array([$0.revision, $0.first.microseconds, $0.last.microseconds].map(JSON.integer))
        }
        return ["format": 1, "spans": .array(entries)]
    }

    /// The first time that can be looked up.
    package var start: WallTime? { spans.first?.first }
    package var newestRevision: Int64? { spans.last?.revision }

    /// Notes the newest revision of a member that is in service.
    package mutating func observe(_ revision: Int64, at now: WallTime) {
        // A process that was paused may not know yet that the others have gone on without it.
        let pause: Int64 = now.microseconds.saturatingSubtract((previousLook ?? now).microseconds)
        previousLook = now
        guard pause <= Self.pauseMicroseconds else { return }
        // If the clock or the store went back, the same times or revisions will be used again.
        while let last: Span = spans.last, last.first > now || last.revision > revision {
            spans.removeLast()
        }
        if let index: Int = spans.indices.last {
            if spans[index].revision == revision {
                spans[index].last = now
                return
            }
            if spans[index].last > now { spans[index].last = spans[index].first }
        }
        spans.append(Span(revision: revision, first: now, last: now))
        if spans.count > Self.spansMax { thin(now: now) }
    }

    /// Returns nil for a time before the record begins.
    package func bounds(at time: WallTime) -> Bounds? {
        guard let index: Int = spans.lastIndex(where: { $0.first <= time }) else { return nil }
        let span: Span = spans[index]
        let before = Sighting(revision: span.revision, time: min(time, span.last))
        if time <= span.last { return Bounds(before: before, after: before) }
        let next: Span? = spans.dropFirst(index + 1).first
        return Bounds(
            before: before, after: next.map { Sighting(revision: $0.revision, time: $0.first) })
    }

    private mutating func thin(now: WallTime) {
        var kept: [Span] = [spans[0]]
        for (span, next) in zip(spans.dropFirst(), spans.dropFirst(2)) {
            let gap: Int64 = next.first.microseconds - kept[kept.count - 1].last.microseconds
            if gap > (now.microseconds - next.first.microseconds) / 100 { kept.append(span) }
        }
        spans = (kept + spans.suffix(1)).suffix(Self.spansMax * 3 / 4)
    }
}
