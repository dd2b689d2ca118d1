/// Names that tzdata lacks and that stored CronJobs and rules may use, because 0.3 knew them.
enum FormerZoneNames {
    /// The zone of the database that each name stands for.
    static let links: [String: String] = [
        "ACT": "Australia/Darwin", "AET": "Australia/Sydney",
        "AGT": "America/Argentina/Buenos_Aires", "ART": "Africa/Cairo", "AST": "America/Anchorage",
        "BET": "America/Sao_Paulo", "BST": "Asia/Dhaka", "CAT": "Africa/Maputo",
        "CNT": "America/St_Johns", "CST": "America/Chicago", "CTT": "Asia/Shanghai",
        "EAT": "Africa/Addis_Ababa", "ECT": "Europe/Paris", "IET": "America/Indiana/Indianapolis",
        "IST": "Asia/Kolkata", "JST": "Asia/Tokyo", "MIT": "Pacific/Apia", "NET": "Asia/Yerevan",
        "NST": "Pacific/Auckland", "PLT": "Asia/Karachi", "PNT": "America/Phoenix",
        "PRT": "America/Puerto_Rico", "PST": "America/Los_Angeles", "SST": "Pacific/Guadalcanal",
        "VST": "Asia/Ho_Chi_Minh", "Canada/East-Saskatchewan": "America/Regina",
        "US/Pacific-New": "America/Los_Angeles",
    ]

    /// A zone such as `SystemV/EST5EDT`, whose summer lasts from April to October.
    static func systemV(_ name: String) -> ZoneRules? {
        let fixed: [String] = ["AST4", "EST5", "CST6", "MST7", "PST8", "YST9", "HST10"]
        let changing: [String] = ["AST4ADT", "EST5EDT", "CST6CDT", "MST7MDT", "PST8PDT", "YST9YDT"]
        if let rule = fixed.first(where: { name == "SystemV/" + $0 }) {
            return ZoneRules(rule: rule)
        }
        return changing.first { name == "SystemV/" + $0 }
            .flatMap { ZoneRules(rule: $0 + ",M4.5.0,M10.5.0") }
    }
}

extension ZoneRules {
    /// Nil unless the name is an offset of at most 18 hours, such as `GMT+2` or `UTC-05:30`.
    package init?(offsetName name: String) {
        guard name.hasPrefix("GMT") || name.hasPrefix("UTC") else { return nil }
        let sign: Character? = name.dropFirst(3).first
        let rest: Substring = name.dropFirst(4)
        let parts: [Substring] =
            rest.contains(":") || rest.count < 3
            ? rest.split(separator: ":", omittingEmptySubsequences: false)
            : [rest.dropLast(2), rest.suffix(2)]
        guard sign == "+" || sign == "-", parts.count <= 2,
            parts.allSatisfy({ $0.count <= 2 && $0.allSatisfy(\.isNumber) }),
            let hours = Int64(parts[0]), let minutes = Int64(parts.count == 2 ? parts[1] : "0"),
            minutes < 60, hours * 60 + minutes <= 18 * 60
        else { return nil }
        self.init(offset: (sign == "+" ? 60 : -60) * (hours * 60 + minutes))
    }
}
