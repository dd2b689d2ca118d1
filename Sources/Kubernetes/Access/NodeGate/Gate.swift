import Basics
public import GateCalls
import Glibc
import Journal
import Kinds
import ObjectCache
import Objects
public import Pipeline
public import Store

/// What the clients of one server's node gate share: the queues of their writes, and the watches
/// that are the same for all of them.
public final class Gate: Sendable {
    /// No user waits for a renewal, so many may gather for one commit.
    private static let renewalPauseMilliseconds: UInt64 = 100

    let pipeline: WritePipeline
    let addressSessions: AddressSessions
    let recentPast: RecentPast
    private let renewals: CommitQueue
    private let writes: CommitQueue
    private let pods: Summaries = Summaries(.pod)
    private let nodes: Summaries = Summaries(.node)
    private let shared: [SharedWatch]

    public init(_ pipeline: WritePipeline) {
        self.pipeline = pipeline
        addressSessions = AddressSessions(pipeline.cache)
        recentPast = RecentPast(pipeline.cache.store, now: { pipeline.cache.wallTime })
        renewals = CommitQueue(workersMax: 1, pauseMilliseconds: Self.renewalPauseMilliseconds)
        writes = CommitQueue(
            workersMax: max(2, sysconf(Int32(_SC_NPROCESSORS_ONLN)) / 2), pauseMilliseconds: 0)
        let kinds: [(ResourceKind, Summaries?)] = [
            (.pod, pods), (.node, nodes), (.endpointSlice, nil), (.service, nil),
            (.persistentVolume, nil),
        ]
        shared = kinds.map { SharedWatch(pipeline.cache.store, $0.prefix(), $1) }
    }

    /// Writes the status of one of the client's pods.
    public func setStatus(
        _ update: StatusUpdate, by client: GateClient,
        _ done: @escaping GatedStore.Completion<CommitResponse>
    ) {
        let request = CommitRequest(
            guards: [.modRevision(key: update.key, equals: update.revision)],
            mutations: [.put(key: update.key, value: update.status, lease: 0)])
        submit(
            GatedCommit(client: client, pipeline: pipeline, request: request, form: .status), done)
    }

    /// Renews an agent's Lease, and answers the revision of its Node.
    public func renew(
        _ heartbeat: Heartbeat, by client: GateClient,
        _ done: @escaping GatedStore.Completion<Heartbeat.Answer>
    ) {
        guard case .agent(let node) = client else { return done(.failure(.permissionDenied)) }
        let put: CommitRequest.Mutation = .put(
            key: NodeLease.key(of: node), value: Bytes(heartbeat.nodeUID.utf8), lease: 0)
        let commit = GatedCommit(
            client: client, pipeline: pipeline, request: CommitRequest(mutations: [put]),
            form: .renewal)
        submit(commit) { [store = pipeline.cache.store] result in
            if case .failure(let error) = result { return done(.failure(error)) }
            // This replica has applied the renewal, and so every write before it.
            var read = RangeRequest(.key(ResourceKind.node.key(namespace: "", name: node)))
            read.keysOnly = true
            read.isSerializable = store.newestRevision != nil
            store.range(read) { found in
                done(found.map { .init(nodeRevision: $0.keyValues.first?.modRevision ?? 0) })
            }
        }
    }

    func submit(_ commit: GatedCommit, _ done: @escaping GatedStore.Completion<CommitResponse>) {
        do throws(StoreError) {
            let kinds: [ResourceKind] = try commit.checkShape()
            // A node that is joining waits for its first Lease.
            let isRenewal: Bool =
                kinds == [.lease]
                && commit.request.guards != [.modRevision(key: commit.keys[0], equals: 0)]
            (isRenewal ? renewals : writes).submit(commit, kinds, done)
        } catch {
            done(.failure(error))
        }
    }

    /// A watch on a range that the client may see, as summaries if it is given those.
    func watch(_ request: WatchRequest, _ summaries: Summaries?) -> any WatchStream {
        let isPlain: Bool =
            request == WatchRequest(request.range, startRevision: request.startRevision)
        if isPlain, request.startRevision > 0,
            let found = shared.first(where: { $0.range == request.range })
        {
            return found.join(after: request.startRevision - 1)
        }
        let store: any Store = pipeline.cache.store
        return summaries?.watch(request, store) ?? store.watch(request)
    }

    func summaries(of kind: ResourceKind) -> Summaries { kind == .pod ? pods : nodes }
}
