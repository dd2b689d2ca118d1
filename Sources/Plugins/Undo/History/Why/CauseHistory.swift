import Basics
import Diagnosis
import Kinds
import Objects
import Rewinding
import Store

/// The writes of clients among which `why` seeks causes, going back from one revision.
///
/// For a question about one namespace, it reads only the actions that wrote there, in kube-system
/// or to an object of the cluster, and reads each of them whole. The search names whatever else it
/// has looked for, and starts again if that brings more writes.
final class CauseHistory {
    private typealias Commit = HistoryIndex.Commit

    /// These grow with the cluster's applications, and matter only to those who refer to them.
    private static let referredKinds: Set<ResourceKind> = [
        .namespace, .persistentVolume, .certificateSigningRequest,
    ]

    private let past: Past
    private let revision: Int64
    private(set) var scan: WriteScan
    /// How many bytes of history are read.
    private var depth: Int = 0
    /// Nil once everything is read.
    private var index: HistoryIndex?
    private var namespaces: Set<String>
    private var objects: Set<ObjectID> = []
    private var periods: Set<ClosedRange<Int64>> = []
    /// The clients that have turned out to run Helm under another name.
    private var installers: Set<Int> = []
    /// The commits of all clients after `floor`.
    private var commits: [Commit] = []
    private var floor: Int64
    /// The revisions after `floor` at which the namespaces and objects changed, in ascending order.
    private var changes: [Int64] = []

    /// An empty namespace stands for the cluster.
    init(_ past: Past, at revision: Int64, around namespace: String) {
        (self.past, self.revision, floor) = (past, revision, revision)
        index = namespace.isEmpty ? nil : past.index
        namespaces = [namespace, "kube-system"]
        scan = Self.makeScan(past, from: revision)
    }

    /// Whether the action may have begun before the part that was read.
    func mayCut(_ action: Action) -> Bool {
        guard action.first.start == scan.writes.first?.start else { return false }
        let oldest: Commit? = commits.first { $0.revisions.lowerBound > scan.position }
        return index == nil || oldest?.revisions.lowerBound == action.first.start
    }

    func read(bytes: Int) async throws(APIError) {
        depth = bytes
        var size: Int = 0
        while let index, floor > past.oldest, size < depth {
            let span: Int64 = max(2 * (revision - floor), HistoryIndex.blockRevisions)
            floor = max(past.oldest, revision - span)
            (commits, size) = try await index.commits(after: floor, through: revision, past)
        }
        let shared: [KeyRange] = Kinds.all.filter(Self.isShared).map { $0.prefix() }
        try await findChanges(in: namespaces, and: shared + objects.map(Self.keys))
        try await readCommits()
    }

    /// Adds the writes to these objects and lists, to these namespaces, and in this period.
    /// Returns whether there are any that it lacked.
    func include(
        _ ids: some Sequence<ObjectID>, namespaces homes: Set<String> = [],
        period: ClosedRange<Int64>? = nil
    ) async throws(APIError) -> Bool {
        guard index != nil else { return false }
        let newHomes: Set<String> = homes.subtracting(namespaces)
        namespaces.formUnion(newHomes)
        let newObjects: [ObjectID] = ids.filter {
            $0.kind != .event && !namespaces.contains(ObjectName($0).home)
                && !Self.isShared($0.kind) && objects.insert($0).inserted
        }
        let isNewPeriod: Bool = period.map { periods.insert($0).inserted } ?? false
        guard depth > 0, isNewPeriod || !newHomes.isEmpty || !newObjects.isEmpty else {
            return false
        }
        try await findChanges(in: newHomes, and: newObjects.map(Self.keys))
        guard index == nil || wantedCommits() != scan.wanted else { return false }
        try await readCommits()
        return true
    }

    private func findChanges(in homes: Set<String>, and keys: [KeyRange]) async throws(APIError) {
        guard index != nil else { return }
        if let found = try await past.changes(in: homes, and: keys, after: floor, through: revision)
        {
            changes = Set(changes + found.map(\.revision)).sorted()
        } else {
            (index, scan) = (nil, Self.makeScan(past, from: revision))
        }
    }

    private func readCommits() async throws(APIError) {
        guard index != nil else {
            while scan.bytes < depth, try await scan.advance(to: 0) {}
            return
        }
        var wanted: [Int64] = wantedCommits()
        repeat {
            scan = Self.makeScan(past, from: revision)
            scan.wanted = wanted
            while scan.bytes < depth, try await scan.advance(to: floor) {}
            for write in scan.writes where write.mayJoinHelmRun {
                installers.insert(Action.Client(write.author).hashValue)
            }
            wanted = wantedCommits()
        } while wanted != scan.wanted
    }

    /// The starts of the commits that matter, and of those that may share an action with one.
    private func wantedCommits() -> [Int64] {
        func matters(_ commit: Commit) -> Bool {
            changes.hasOne(in: commit.revisions)
                || periods.contains { $0.overlaps(commit.revisions) }
        }
        var wanted: [Commit] = commits.filter(matters)
        let linked: Set<Int> = Set(wanted.filter(\.hasRuns).map(\.client)).union(installers)
        var runs: [Int: [[Commit]]] = [:]
        for commit in commits where linked.contains(commit.client) {
            var own: [[Commit]] = runs.removeValue(forKey: commit.client) ?? []
            let end: WallTime? = own.last?.last?.time.adding(seconds: Action.longPauseSeconds)
            if end.map({ commit.time > $0 }) ?? true { own.append([]) }
            own[own.count - 1].append(commit)
            runs[commit.client] = own
        }
        for run in runs.values.joined() where run.contains(where: matters) { wanted += run }
        return Set(wanted.map(\.revisions.lowerBound)).sorted()
    }

    /// Whether any application may depend on the objects of this kind.
    private static func isShared(_ kind: ResourceKind) -> Bool {
        !kind.isNamespaced && kind.isStored && !referredKinds.contains(kind)
    }

    private static func keys(_ id: ObjectID) -> KeyRange {
        id.name.isEmpty ? id.kind.prefix(namespace: id.namespace) : .key(id.key)
    }

    private static func makeScan(_ past: Past, from revision: Int64) -> WriteScan {
        var scan = WriteScan(past, from: revision)
        scan.repeats = RepeatFilter()
        return scan
    }
}
