extension Message {
    /// No cluster counts this far, and counting on from here cannot overflow.
    private static let numberMax: UInt64 = 1 << 62

    /// False for what no member sends, whatever its log holds.
    var isWellFormed: Bool {
        guard term < Self.numberMax else { return false }
        switch body {
        case .append(_, _, let entries, _):
            return entries.allSatisfy { entry in
                entry.term <= term
                    && (entry.kind == .normal
                        || (try? MembershipChange(decoding: entry.payload)) != nil)
            }
        case .installSnapshot(let meta): return meta.term <= term && meta.index < Self.numberMax
        default: return true
        }
    }
}
