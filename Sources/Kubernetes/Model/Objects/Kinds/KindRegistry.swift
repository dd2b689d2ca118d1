public import Basics

/// A set of kinds that can change at run time. Readers work on an immutable index.
public final class KindRegistry: Sendable {
    /// A kind whose names or keys collide with those of a registered one.
    public struct Conflict: Error, Sendable, CustomStringConvertible {
        public let description: String
    }

    private final class Index: Sendable {
        let generation: Int
        let all: [ResourceKind]
        let served: [ResourceKind]
        let stored: [ResourceKind]
        let byPlural: [String: [ResourceKind]]
        let byKind: [String: [ResourceKind]]
        let byPrefix: [ArraySlice<UInt8>: ResourceKind]

        init(_ kinds: [ResourceKind], generation: Int) {
            self.generation = generation
            all = kinds
            served = kinds.filter { $0.custom?.isServed ?? true }
            stored = kinds.filter { $0.custom?.isStorage ?? $0.ownsKeys }
            byPlural = Dictionary(grouping: kinds, by: \.plural)
            byKind = Dictionary(grouping: served, by: \.kind)
            byPrefix = Dictionary(uniqueKeysWithValues: stored.map { ($0.prefixBytes[...], $0) })
        }
    }

    private let state: Locked<Index>
    private var index: Index { state.withLock { $0 } }

    /// The initial kinds must not conflict.
    public init(_ kinds: [ResourceKind]) { state = Locked(Index(kinds, generation: 0)) }

    /// Every kind that discovery lists.
    public var served: [ResourceKind] { index.served }
    /// The kinds that own a key prefix.
    public var stored: [ResourceKind] { index.stored }
    /// Grows with each change, so that derived documents can be cached.
    public var generation: Int { index.generation }

    /// Adds the versions of one kind, in place of the ones that it had.
    public func register(versions: [ResourceKind]) throws(Conflict) {
        let existing: ResourceKind? = state.withLock { index in
            let rest: [ResourceKind] = index.all.filter { $0 != versions.first }
            for kind in versions {
                if let other = rest.first(where: { Self.collide($0, kind) }) { return other }
            }
            index = Index(rest + versions, generation: index.generation + 1)
            return nil
        }
        if let existing {
            throw Conflict(
                description: "\(versions[0]) has the same name or key prefix as \(existing)")
        }
    }

    /// The registered kind for one version of a custom kind, whether or not it is served.
    public func latest(_ kind: ResourceKind, apiVersion: String) -> ResourceKind? {
        index.byPlural[kind.plural]?.first { $0 == kind && $0.apiVersion == apiVersion }
    }

    /// Removes a kind and the versions that convert to it.
    public func unregister(_ kind: ResourceKind) {
        state.withLock { index in
            let rest: [ResourceKind] = index.all.filter { $0 != kind && $0.storageKind != kind }
            index = Index(rest, generation: index.generation + 1)
        }
    }

    public func find(group: String, version: String, plural: String) -> ResourceKind? {
        index.byPlural[plural]?.first {
            $0.group == group && $0.version == version && $0.custom?.isServed != false
        }
    }

    public func find(apiVersion: String, kind: String) -> ResourceKind? {
        index.byKind[kind]?.first { $0.apiVersion == apiVersion }
    }

    /// The object that a store key names. The namespace is empty for cluster-scoped kinds.
    public func parse(key: Bytes) -> (kind: ResourceKind, namespace: String, name: String)? {
        let slash = UInt8(ascii: "/")
        guard let last: Int = key.lastIndex(of: slash), last + 1 < key.count,
            let previous: Int = key[..<last].lastIndex(of: slash), previous + 1 < last,
            let name = String(validating: key[(last + 1)...], as: UTF8.self)
        else { return nil }
        let prefixes: [ArraySlice<UInt8>: ResourceKind] = index.byPrefix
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
