import Basics
import Kinds
import Objects

/// The registry's kinds by group and version. A group is read again only after it has changed.
struct ServedGroups: Sendable {
    struct Group: Sendable {
        let generation: Int
        /// The preferred one is first. Empty if none is served.
        let versions: [Discovery.GroupVersion]
        /// Its entry in each form of the list of groups, once that was needed.
        var entries: [DocumentRequest.Form: Bytes] = [:]
    }

    /// In the order of the registry.
    static let builtIn: [String] = {
        var seen: Set<String> = []
        return Kinds.builtIn.map(\.group).filter { seen.insert($0).inserted }
    }()

    var byName: [String: Group] = [:]
    private var generation: Int?

    /// The built-in groups, and then the others by name.
    var names: [String] {
        (Self.builtIn + Set(byName.keys).subtracting(Self.builtIn).sorted())
            .filter { byName[$0]?.versions.isEmpty == false }
    }

    var allVersions: [Discovery.GroupVersion] { names.flatMap(versions) }

    func versions(of group: String) -> [Discovery.GroupVersion] { byName[group]?.versions ?? [] }

    /// For `api/v1` or `apis/GROUP/VERSION`, spelled exactly so.
    func version(at path: Substring) -> Discovery.GroupVersion? {
        let parts: [Substring] = path.split(separator: "/", maxSplits: 2)
        return versions(of: parts.count == 3 ? String(parts[1]) : "").first { $0.path == path }
    }

    /// Returns the fingerprints of the definitions that were replaced or deleted.
    mutating func follow(_ registry: KindRegistry) -> [String] {
        let newest: Int = registry.generation
        guard generation != newest else { return [] }
        generation = newest
        let current: [String: Int] = registry.groupGenerations
            .merging([UsageKinds.group: 0]) { registered, _ in registered }
        var retired: [ResourceKind] = []
        for name in byName.filter({ $0.value.generation != current[$0.key] }).keys {
            retired += versions(of: name).flatMap(\.kinds)
            byName[name] = nil
        }
        var kept: Set<ObjectIdentifier> = []
        for (name, generation) in current where byName[name] == nil {
            let kinds: [ResourceKind] =
                registry.kinds(inGroup: name) + (name == UsageKinds.group ? UsageKinds.all : [])
            byName[name] = Group(generation: generation, versions: Discovery.versions(of: kinds))
            kept.formUnion(kinds.map { ObjectIdentifier($0) })
        }
        return retired.filter { !kept.contains(ObjectIdentifier($0)) }
            .compactMap { $0.custom?.fingerprint }
    }
}
