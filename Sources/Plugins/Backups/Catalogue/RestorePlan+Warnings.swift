import Basics

/// What the user has to know about a plan before it is carried out.
extension RestorePlan {
    package enum Warning: Sendable {
        /// A newer copy is not good.
        case passedOver(Candidate)
        /// A newer copy is good, but its backup has no good copy of another claim of the namespace.
        case setBack(Candidate)
        case earlierVolume(subject: String)
        case noGoodCopy(Choice)

        package var text: String {
            switch self {
            case .passedOver(let newer):
                let way: String =
                    newer.copy.verdict == .flawed ? "; to take it anyway, name that backup" : ""
                return "\(Self.passing(newer)) (\(newer.copy.text))\(way)"
            case .setBack(let newer):
                return "\(Self.passing(newer)), so that it matches the other claims of its"
                    + " namespace; to take that good copy, restore this claim alone from it"
            case .earlierVolume(let subject):
                return "the data for \(subject) is that of a volume which it had earlier"
            case .noGoodCopy(let one):
                return "there is no good copy of \(one.subject), and a database may be corrupt in"
                    + " the one that it gets (\(one.copy.text))"
            }
        }

        private static func passing(_ newer: Candidate) -> String {
            "for \(newer.subject), passed over \(newer.source.location) of"
                + " \(newer.copy.instant.rfc3339)"
        }
    }

    /// Empty if every want that gets data gets its newest copy, and that copy is good.
    package var warnings: [Warning] {
        units.flatMap { unit in choices(in: unit).flatMap { warnings(about: $0, in: unit) } }
    }

    /// The namespaces whose chosen copies do not show one instant.
    package var skews: [NamespaceSkew] { units.flatMap { Self.skews(of: choices(in: $0)) } }

    /// One sentence for each namespace that gets data from another backup than its objects.
    package func mismatches(withObjectsOf location: String) -> [String] {
        units.compactMap { unit in
            guard let other = choices(in: unit).first(where: { $0.source.location != location }),
                let namespace: String = other.copy.record.namespace
            else { return nil }
            return
                "the objects of namespace \(namespace), such as passwords and images, may not fit"
                + " its data from another backup; `martlet backup restore"
                + " \(other.source.location) -n \(namespace)` takes both from that one"
        }
    }

    /// Why the newest backup that lists the subject gives it no data; nil if none lists it.
    package func reason(forLacking subject: String) -> String? {
        guard let copy = candidates[subject]?.first?.copy else { return nil }
        let said: String? = copy.record.outcome.problem ?? copy.record.outcome.remark
        return copy.verdict == .damaged ? copy.text : said ?? copy.text
    }

    private func warnings(about one: Choice, in unit: [Want]) -> [Warning] {
        var all: [Warning] = []
        let newer: [Candidate] = candidates[one.subject, default: []]
            .prefix { $0.source.id != one.source.id }
            .filter { $0.source.contents?.mode != .omitted }
        if let first = newer.first, first.copy.verdict != .good { all.append(.passedOver(first)) }
        if let good = newer.first(where: { $0.copy.verdict == .good }) {
            all.append(.setBack(good))
        }
        let places: [VolumePlace] = unit.first { $0.subject == one.subject }?.places ?? []
        if !places.isEmpty, !places.contains(one.place) {
            all.append(.earlierVolume(subject: one.subject))
        }
        if one.copy.verdict != .good { all.append(.noGoodCopy(one)) }
        return all
    }

    private static func skews(of chosen: [Choice]) -> [NamespaceSkew] {
        guard let first = chosen.first, chosen.count > 1 else { return [] }
        guard chosen.allSatisfy({ $0.source.id == first.source.id }) else {
            return chosen.compactMap(\.copy.record.namespace).prefix(1).map {
                NamespaceSkew(namespace: $0, reason: "they come from different backups")
            }
        }
        let places = Set(chosen.map(\.place))
        return first.source.contents?.skews { $0.place.map(places.contains) == true } ?? []
    }
}
