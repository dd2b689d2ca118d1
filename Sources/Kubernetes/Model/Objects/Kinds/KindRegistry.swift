public import Basics

/// A set of kinds that can change at run time. A change touches only its own index entries.
public final class KindRegistry: Sendable {
    /// A kind whose names or keys collide with those of a registered one.
    public struct Conflict: Error, Sendable, CustomStringConvertible {
        public let description: String
    }

    /// Every list is in the order of registration.
    private struct Index: Sendable {
        var generation: Int = 0
        var served: [ResourceKind] = []
        var stored: [ResourceKind] = []
        var byPlural: [String: [ResourceKind]] = [:]
        var byKind: [String: [ResourceKind]] = [:]
        var byGroup: [String: [ResourceKind]] = [:]
        /// Under each directory that leads to the kind's keys, down to its own prefix.
        var byDirectory: [ArraySlice<UInt8>: [ResourceKind]] = [:]
        var byPrefix: [ArraySlice<UInt8>: ResourceKind] = [:]
        /// The generation of each group's last change.
        var groupGenerations: [String: Int] = [:]

        mutating func add(_ kind: ResourceKind) {
            if kind.isServed { served.append(kind) }
            if kind.custom?.isStorage ?? kind.ownsKeys {
                stored.append(kind)
                byPrefix[kind.prefixBytes[...]] = kind
            }
            byPlural[kind.plural, default: []].append(kind)
            byKind[kind.kind, default: []].append(kind)
            byGroup[kind.group, default: []].append(kind)
            for path in kind.directories { byDirectory[path, default: []].append(kind) }
            groupGenerations[kind.group] = generation
        }

        mutating func remove(_ kind: ResourceKind) {
            func drop(from list: inout [ResourceKind]?) {
                list?.removeAll { $0 === kind }
                if list?.isEmpty == true { list = nil }
            }
            served.removeAll { $0 === kind }
            stored.removeAll { $0 === kind }
            if byPrefix[kind.prefixBytes[...]] === kind { byPrefix[kind.prefixBytes[...]] = nil }
            drop(from: &byPlural[kind.plural])
            drop(from: &byKind[kind.kind])
            drop(from: &byGroup[kind.group])
            for path in kind.directories { drop(from: &byDirectory[path]) }
            groupGenerations[kind.group] = byGroup[kind.group] == nil ? nil : generation
        }

        /// Includes all versions of the kind.
        func sharingKeys(with kind: ResourceKind) -> [ResourceKind] {
            byDirectory[kind.prefixBytes[...]] ?? []
        }

        /// Includes all kinds that collide with this one.
        func rivals(of kind: ResourceKind) -> [ResourceKind] {
            let above: [ResourceKind] = kind.directories.compactMap { byPrefix[$0] }
            let namesakes: [ResourceKind] =
                byPlural[kind.plural, default: []] + byKind[kind.kind, default: []]
            return namesakes + above + sharingKeys(with: kind)
        }
    }

    private let state: Locked<Index>

    /// The initial kinds must not conflict.
    public init(_ kinds: [ResourceKind]) {
        var index = Index()
        for kind in kinds { index.add(kind) }
        state = Locked(index)
    }

    /// Every kind that discovery lists.
    public var served: [ResourceKind] { state.withLock { $0.served } }
    /// The kinds that own a key prefix.
    public var stored: [ResourceKind] { state.withLock { $0.stored } }
    /// Grows with each change, so that derived documents can be cached.
    public var generation: Int { state.withLock { $0.generation } }
    /// For each API group that has kinds, a number that grows when one of them changes.
    public var groupGenerations: [String: Int] { state.withLock { $0.groupGenerations } }

    /// All versions of the group's kinds, whether or not they are served.
    public func kinds(inGroup group: String) -> [ResourceKind] {
        state.withLock { $0.byGroup[group] ?? [] }
    }

    /// The served kinds whose `storageKind` is this one.
    public func servedVersions(of kind: ResourceKind) -> [ResourceKind] {
        state.withLock { $0.sharingKeys(with: kind) }
            .filter { $0.isServed && $0.storageKind == kind }
    }

    /// The stored kind with a name such as `deployments.apps`.
    public func storedKind(qualifiedPlural name: String) -> ResourceKind? {
        let plural = String(name.prefix { $0 != "." })
        return state.withLock { $0.byPlural[plural] }?.first {
            ($0.custom?.isStorage ?? $0.ownsKeys) && $0.qualifiedPlural == name
        }
    }

    /// Adds the versions of one kind, in place of the ones that it had.
    public func register(versions: [ResourceKind]) throws(Conflict) {
        guard let first: ResourceKind = versions.first else { return }
        let existing: ResourceKind? = state.withLock { index in
            for kind in versions {
                for other in index.rivals(of: kind)
                where other != first && Self.collide(other, kind) { return other }
            }
            index.generation += 1
            for old in index.sharingKeys(with: first) where old == first { index.remove(old) }
            for kind in versions { index.add(kind) }
            return nil
        }
        if let existing {
            throw Conflict(
                description: "\(versions[0]) has the same name or key prefix as \(existing)")
        }
    }

    /// The registered kind for one version of a custom kind, whether or not it is served.
    public func latest(_ kind: ResourceKind, apiVersion: String) -> ResourceKind? {
        state.withLock { $0.byPlural[kind.plural] }?.first {
            $0 == kind && $0.apiVersion == apiVersion
        }
    }

    /// Removes a kind and the versions that convert to it.
    public func unregister(_ kind: ResourceKind) {
        state.withLock { index in
            index.generation += 1
            for old in index.sharingKeys(with: kind) where old == kind || old.storageKind == kind {
                index.remove(old)
            }
        }
    }

    public func find(group: String, version: String, plural: String) -> ResourceKind? {
        state.withLock { $0.byPlural[plural] }?.first {
            $0.group == group && $0.version == version && $0.isServed
        }
    }

    public func find(apiVersion: String, kind: String) -> ResourceKind? {
        state.withLock { $0.byKind[kind] }?.first { $0.apiVersion == apiVersion && $0.isServed }
    }

    /// The object that a store key names. The namespace is empty for cluster-scoped kinds.
    public func parse(key: Bytes) -> (kind: ResourceKind, namespace: String, name: String)? {
        let slash = UInt8(ascii: "/")
        guard let last: Int = key.lastIndex(of: slash), last + 1 < key.count,
            let previous: Int = key[..<last].lastIndex(of: slash), previous + 1 < last,
            let name = String(validating: key[(last + 1)...], as: UTF8.self)
        else { return nil }
        let prefixes: [ArraySlice<UInt8>: ResourceKind] = state.withLock { $0.byPrefix }
        if let kind: ResourceKind = prefixes[key[...previous]], kind.isNamespaced {
            return String(validating: key[(previous + 1)..<last], as: UTF8.self)
                .map { (kind, $0, name) }
        }
        guard let kind: ResourceKind = prefixes[key[...last]], !kind.isNamespaced else {
            return nil
        }
        return (kind, "", name)
    }

    private static func collide(_ one: ResourceKind, _ other: ResourceKind) -> Bool {
        if one.apiVersion == other.apiVersion, one.kind == other.kind || one.plural == other.plural
        {
            return true
        }
        guard one.ownsKeys, other.ownsKeys else { return false }
        return one.prefixBytes.starts(with: other.prefixBytes)
            || other.prefixBytes.starts(with: one.prefixBytes)
    }
}

extension ResourceKind {
    fileprivate var isServed: Bool { custom?.isServed ?? true }

    /// `/registry/a/` and `/registry/a/b/` for the storage path `a/b`.
    fileprivate var directories: [ArraySlice<UInt8>] {
        prefixBytes.indices.filter { prefixBytes[$0] == UInt8(ascii: "/") }.dropFirst(2)
            .map { prefixBytes[...$0] }
    }
}
