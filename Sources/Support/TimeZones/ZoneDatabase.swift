import Basics
import Host

/// The IANA time zone database: the host's, and for names that it lacks the program's own.
package enum ZoneDatabase {
    private static let known: Locked<[String: ZoneRules]> = Locked(["UTC": .utc, "GMT": .utc])

    /// Nil unless a zone has this name, such as `Europe/Paris`. A zone's file is read only once.
    package static func zone(named name: String) -> ZoneRules? {
        if let zone: ZoneRules = known.withLock({ $0[name] }) { return zone }
        guard isName(name) else { return nil }
        if let target: String = FormerZoneNames.links[name] { return Self.zone(named: target) }
        let hosts: Bytes? = try? Files.read("/usr/share/zoneinfo/" + name)
        let zone: ZoneRules? =
            hosts.flatMap { ZoneRules(tzif: $0) }
            ?? BuiltInFiles.read("zoneinfo/" + name).flatMap { ZoneRules(tzif: $0) }
            ?? FormerZoneNames.systemV(name)
        if let zone { known.withLock { $0[name] = zone } }
        return zone
    }

    /// Each part begins with a capital, unlike `..` and the folder's `localtime` and `right`.
    private static func isName(_ name: String) -> Bool {
        name.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { part in
            part.first?.isUppercase == true
                && part.allSatisfy {
                    $0.isASCII && ($0.isLetter || $0.isNumber || "_+-".contains($0))
                }
        }
    }
}
