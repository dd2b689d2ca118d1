import Documents

/// A stretch of etcd's history in which changes are missing, or may be.
struct EtcdLoss {
    /// Not empty.
    var range: Range<EtcdPosition>
    /// Whether a change is known to be missing.
    var isCertain: Bool
    /// Whether a change is known to have stood at the start of `range`.
    var hasExactStart: Bool

    /// Nil if it reaches to the end of the history.
    var lastRevision: Int64? {
        let end: EtcdPosition = range.upperBound
        return end == .end ? nil : end.revision - (end.sub == 0 ? 1 : 0)
    }

    var text: String {
        let first: Int64 = range.lowerBound.revision
        let isWithin: Bool = range.lowerBound.sub > 0 && !hasExactStart
        guard let last = lastRevision else {
            if isWithin { return "any changes after the last readable one, at revision \(first)" }
            return isCertain
                ? "revision \(first) and any later ones" : "any revisions from \(first) on"
        }
        func span(_ first: Int64) -> String {
            first == last ? "revision \(first)" : "revisions \(first) to \(last)"
        }
        guard isCertain else { return "perhaps some changes of \(span(first))" }
        return isWithin && first < last
            ? "\(span(first + 1)), and perhaps a part of \(first)" : span(first)
    }

    var json: JSON {
        [
            "part": "lostRevisions", "first": .integer(range.lowerBound.revision),
            "last": lastRevision.map { .integer($0) } ?? .null, "isCertain": .bool(isCertain),
        ]
    }
}
