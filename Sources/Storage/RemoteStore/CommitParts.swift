import Basics
public import Store

/// A commit, cut into transactions that etcd can take (decision 9).
///
/// etcd puts all that a Txn writes on one revision. Two objects of one resource may not share a
/// revision: a watch that breaks between their events, and goes on after the revision of the
/// first, would never see the second. So a part ends where a resource comes a second time, or where
/// it would grow too large. Parts are done in order, and expect what earlier ones wrote.
///
/// The first part compares all guards, so that a stale commit writes nothing. Later parts leave out
/// the guards of siblings: the objects of a resource of which the commit writes many.
public struct CommitParts: Sendable {
    /// Up to this many written objects of a resource, such as owners and quotas, guard every part.
    private static let ownersMax = 8
    /// Protobuf tags, lengths and numbers around one key.
    private static let overheadBytes = 32

    /// All guards of the commit, in its order.
    public private(set) var guards: [CommitRequest.Guard]
    private var rest: ArraySlice<CommitRequest.Mutation>
    /// Indices of the guards that every part compares, without repeats.
    private var shared: [Int] = []
    private var guardsByKey: [Bytes: [Int]] = [:]
    private var rangeGuards: [Int] = []
    /// Indices of all guards without repeats, until the first part is committed.
    private var initial: [Int] = []
    /// etcd's default limit is 1.5 MiB. One mutation is a part whatever its size.
    private var bytesMax = 1 << 20

    public init(_ request: CommitRequest) {
        guards = request.guards
        rest = request.mutations[...]
        let groups = Dictionary(grouping: rest.map(\.key), by: Self.resource)
        let siblings = Set(groups.values.filter { $0.count > Self.ownersMax }.joined())
        var seen: Set<CommitRequest.Guard> = []
        for (index, condition) in guards.enumerated() {
            var isShared = true
            switch condition {
            case .modRevision(let key, _), .createRevision(let key, _):
                guardsByKey[key, default: []].append(index)
                isShared = !siblings.contains(key)
            case .unchanged:
                rangeGuards.append(index)
            }
            guard seen.insert(condition).inserted else { continue }
            initial.append(index)
            if isShared { shared.append(index) }
        }
    }

    /// Whether nothing is left to do.
    public var isEmpty: Bool { rest.isEmpty }

    /// What the next transaction changes.
    public var mutations: ArraySlice<CommitRequest.Mutation> {
        var resources: Set<Bytes> = []
        var bytes = size(ofGuards: shared)
        return rest.prefix { mutation in
            bytes += size(of: mutation)
            guard bytes <= bytesMax || resources.isEmpty else { return false }
            return resources.insert(Self.resource(mutation.key)).inserted
        }
    }

    /// The guards that the next transaction compares, as ascending indices into `guards`.
    public var compared: [Int] {
        let part = mutations
        if !initial.isEmpty, size(ofGuards: initial) + size(of: part) <= bytesMax { return initial }
        var seen: Set<CommitRequest.Guard> = []
        let indices = shared + part.flatMap { guardsByKey[$0.key] ?? [] }
        return indices.sorted().filter { seen.insert(guards[$0]).inserted }
    }

    /// Makes parts smaller, for an etcd with a lower limit. False if the next one cannot shrink.
    public mutating func shrink() -> Bool {
        let before = (mutations.count, compared.count)
        while bytesMax > 0 {
            bytesMax /= 2
            if (mutations.count, compared.count) != before { return true }
        }
        return false
    }

    /// The next transaction has taken effect at this revision.
    public mutating func committed(at revision: Int64) {
        let done = mutations
        rest = rest[done.endIndex...]
        initial = []
        guard !rest.isEmpty else { return }
        for mutation in done {
            let exists = if case .put = mutation { true } else { false }
            for index in guardsByKey[mutation.key] ?? [] {
                if case .createRevision(let key, let created) = guards[index] {
                    let now = created == 0 ? revision : created
                    guards[index] = .createRevision(key: key, equals: exists ? now : 0)
                } else {
                    guards[index] = .modRevision(key: mutation.key, equals: exists ? revision : 0)
                }
            }
        }
        for index in rangeGuards {
            guard case .unchanged(let range, _) = guards[index] else { continue }
            guards[index] = .unchanged(range, since: revision)
        }
    }

    private func size(of part: ArraySlice<CommitRequest.Mutation>) -> Int {
        part.reduce(0) { $0 + size(of: $1) }
    }

    /// With room for a guard on its key.
    private func size(of mutation: CommitRequest.Mutation) -> Int {
        let keys = 3 * (mutation.key.count + Self.overheadBytes)
        guard case .put(_, let value, _) = mutation else { return keys }
        return keys + value.count
    }

    /// A guard is sent twice: as a compare, and as the read that tells whether it failed.
    private func size(ofGuards indices: [Int]) -> Int {
        indices.reduce(0) { total, index in
            let keyBytes =
                switch guards[index] {
                case .modRevision(let key, _), .createRevision(let key, _): key.count
                case .unchanged(let range, _): 2 * range.start.count
                }
            return total + 2 * (keyBytes + Self.overheadBytes)
        }
    }

    /// `pods` of `/registry/pods/default/web`. API watches are on one resource or less.
    private static func resource(_ key: Bytes) -> Bytes {
        let parts = key.split(
            separator: UInt8(ascii: "/"), maxSplits: 3, omittingEmptySubsequences: false)
        return parts.count > 2 ? Bytes(parts[1] + [0x2f] + parts[2]) : key
    }
}
