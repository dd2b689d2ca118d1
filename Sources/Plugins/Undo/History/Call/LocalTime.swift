package import Basics
package import Objects

/// A time without a zone, such as `14:05`, `2026-01-02 14:05:30` or `2026-01-02`.
package enum LocalTime {
    /// The time in RFC 3339 with its offset, or nil if the text is no local time. Without a date it
    /// is today's. Throws if a change of the clocks skips or repeats it.
    ///
    /// `offset` gives the seconds that the zone is ahead of UTC at a time.
    package static func resolve(_ text: String, now: WallTime, offset: (WallTime) -> Int64)
        throws(APIError) -> String?
    {
        var parts = text.split(omittingEmptySubsequences: false) { " Tt".contains($0) }
        if parts.count == 1 {
            let today = now.adding(seconds: offset(now)).rfc3339.prefix(10)
            parts = text.contains(":") ? [today, parts[0]] : [parts[0], "00:00"]
        }
        guard parts.count == 2 else { return nil }
        let clock = (parts[1].dropFirst().first == ":" ? "0" : "") + String(parts[1])
        let local = "\(parts[0])T\(clock)" + (clock.count == 5 ? ":00" : "")
        guard let asUTC = WallTime(rfc3339: local + "Z") else { return nil }
        let nearby = Set([-86_400, 86_400].map { offset(asUTC.adding(seconds: $0)) })
        let readings = nearby.filter { offset(asUTC.adding(seconds: -$0)) == $0 }.sorted(by: >)
            .map { local + zone($0) }
        guard readings.count == 1 else {
            throw .badRequest(
                readings.isEmpty
                    ? "\(text) does not exist in your time zone, whose clocks skip it"
                    : "\(text) occurs twice in your time zone; give "
                        + readings.joined(separator: " or "))
        }
        return readings[0]
    }

    private static func zone(_ offset: Int64) -> String {
        let clock = WallTime(seconds: abs(offset)).rfc3339.dropFirst(11).prefix(5)
        return (offset < 0 ? "-" : "+") + String(clock)
    }
}
