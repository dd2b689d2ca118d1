package import Basics
import Host

/// Decides whether this host's clock is wrong. Pure.
package struct ClockWatch: Sendable {
    package struct Reading: Sendable {
        let server: String
        /// How far this host's clock is at least ahead, whatever the request's delays were.
        let seconds: Int64

        package init(server: String, time: WallTime, sent: WallTime, received: WallTime) {
            self.server = server
            seconds = max(sent.seconds - time.seconds, min(0, received.seconds - time.seconds))
        }
    }

    /// It stays while the difference is about the same, so that drift causes no writes.
    private var reported: Reading?
    package private(set) var isSuspect: Bool = false

    package init() {}

    /// The lower limit for a reported clock keeps one near the limit from flapping.
    func differs(_ reading: Reading) -> Bool { abs(reading.seconds) > (reported == nil ? 5 : 2) }

    /// The clock is wrong if it differs from most other servers twice in a row.
    package mutating func record(_ readings: [Reading]) {
        let differing = readings.filter(differs)
        guard let first = differing.first, differing.count * 2 > readings.count else {
            return self = ClockWatch()
        }
        defer { isSuspect = true }
        let isKnown = differing.contains { reading in
            guard let reported, reported.server == reading.server else { return false }
            return abs(reported.seconds - reading.seconds) <= max(2, abs(reported.seconds) / 2)
        }
        if isSuspect, !isKnown { reported = first }
    }

    package var problem: String? {
        reported.map {
            "its clock is about \(counted(Int(abs($0.seconds)), "second")) "
                + "\($0.seconds > 0 ? "ahead of" : "behind") that of \($0.server)"
        }
    }
}
