import FoundationEssentials
import FoundationInternationalization

/// A zone of the IANA time zone database.
public struct CronTimeZone: Sendable {
    private let zone: TimeZone?

    public static let utc: CronTimeZone = CronTimeZone()

    private init() { zone = nil }

    /// nil unless the name is known, such as `Europe/Paris`.
    public init?(_ name: String) {
        // Foundation would also accept offsets such as `GMT+2`, which are not in the database.
        // Using its list of names also makes a static link include the zone data.
        guard
            name.contains("/") || name.allSatisfy({ $0 != "+" && $0 != ":" })
                || TimeZone.knownTimeZoneIdentifiers.contains(name),
            let zone = TimeZone(identifier: name)
        else { return nil }
        self.zone = zone
    }

    /// The seconds that local time is ahead of UTC.
    func offset(at seconds: Int64) -> Int64 {
        Int64(zone?.secondsFromGMT(for: Date(timeIntervalSince1970: Double(seconds))) ?? 0)
    }
}
