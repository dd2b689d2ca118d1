import Store

/// What must be unchanged for writes to be committed, in the order in which it was read.
struct ReadSet: Sendable {
    private(set) var guards: [CommitRequest.Guard] = []
    private var known: Set<CommitRequest.Guard> = []

    /// A comparison of a range sees only the keys that exist, so deletions need one each.
    mutating func add(_ range: KeyRange, with entries: [Entry], at revision: Int64) {
        var needed: [CommitRequest.Guard] = entries.map {
            .modRevision(key: $0.keyBytes, equals: $0.revision)
        }
        if range.end != .single || entries.isEmpty {
            needed.append(.unchanged(range, since: revision))
        }
        for one in needed where known.insert(one).inserted { guards.append(one) }
    }

    var compares: [Compare] {
        guards.map { one in
            switch one {
            case .modRevision(let key, let revision):
                Compare(.key(key), .equal, .modRevision(revision))
            case .createRevision(let key, let revision):
                Compare(.key(key), .equal, .createRevision(revision))
            case .unchanged(let range, let revision):
                Compare(range, .less, .modRevision(revision + 1))
            }
        }
    }
}
