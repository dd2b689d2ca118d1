import Objects

/// A property of pods by which pods and selectors find each other without a scan.
enum Trait: Sendable, Hashable {
    case anyPod
    case namespace(String)
    case owner(String)
    case label(String, String)
}

extension Footprint {
    var traits: [Trait] {
        var traits: [Trait] = [.anyPod, .namespace(namespace)]
        if let ownerUID { traits.append(.owner(ownerUID)) }
        for (key, value) in labels { traits.append(.label(key, value)) }
        return traits
    }
}

extension PodSelector {
    /// Traits that every selected pod has, roughly from the rarest to `anyPod`.
    var traits: [Trait] {
        var traits: [Trait] = ownerUID.map { [.owner($0)] } ?? []
        for rule in labels.requirements
        where (rule.operator == .equals || rule.operator == .isIn) && rule.values.count == 1 {
            traits.append(.label(rule.key, rule.values[0]))
        }
        if namespaces.count == 1, namespaceSelector.selectsNothing {
            traits.append(.namespace(namespaces[0]))
        }
        return traits + [.anyPod]
    }
}

struct TraitIndex<Member: Hashable & Sendable>: Sendable {
    private var members: [Trait: Set<Member>] = [:]

    subscript(trait: Trait) -> Set<Member> { members[trait] ?? [] }

    mutating func set(_ member: Member, under trait: Trait, isPresent: Bool) {
        if isPresent {
            members[trait, default: []].insert(member)
        } else {
            members[trait]?.remove(member)
            if members[trait]?.isEmpty == true { members[trait] = nil }
        }
    }
}
