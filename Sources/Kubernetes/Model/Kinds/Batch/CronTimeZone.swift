import TimeZones

/// A zone of the IANA time zone database.
public struct CronTimeZone: Sendable {
    private let zone: ZoneRules

    public static let utc: CronTimeZone = CronTimeZone()

    private init() { zone = .utc }

    /// nil unless the name is known, such as `Europe/Paris`.
    public init?(_ name: String) {
        // Of the offsets, 0.3 took those such as `GMT-2`.
        let offset: ZoneRules? =
            name.contains("+") || name.contains(":") ? nil : ZoneRules(offsetName: name)
        guard let zone = ZoneDatabase.zone(named: name) ?? offset else { return nil }
        self.zone = zone
    }

    /// The seconds that local time is ahead of UTC.
    func offset(at seconds: Int64) -> Int64 { zone.offset(at: seconds) }
}
