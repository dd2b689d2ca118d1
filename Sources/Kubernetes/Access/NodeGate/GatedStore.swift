public import Basics
import Documents
import Journal
import Kinds
import ObjectCache
import Objects
public import Pipeline
public import Store
import Views

/// The store as an agent or a network process may use it. See docs/internals/node-gate.md.
///
/// Writes go through the write pipeline. What is not allowed gets etcd's `permission denied`.
public final class GatedStore: Store {
    private static let leaseTTLSecondsMax: Int64 = 86_400

    private let gate: Gate
    private let client: GateClient?
    private var cache: ObjectCache { gate.pipeline.cache }
    private var store: any Store { cache.store }

    /// Without a client, it answers nothing but the store's status.
    public init(_ gate: Gate, for client: GateClient?) {
        self.gate = gate
        self.client = client
    }

    /// For a client that has a gate to itself.
    public convenience init(_ pipeline: WritePipeline, for client: GateClient) {
        self.init(Gate(pipeline), for: client)
    }

    // MARK: Reading

    public func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        Task(priority: .utility) {
            do throws(StoreError) {
                done(.success(try await read(request)))
            } catch {
                done(.failure(error))
            }
        }
    }

    /// A read that needs no filter, such as a heartbeat's, stays on the connection's thread.
    public func range(
        _ request: RangeRequest, as encoding: any RangeEncoding, on queue: (any WorkQueue)?,
        _ done: @escaping Completion<RangeAnswer>
    ) {
        if request.revision <= 0, case .everything? = client?.visibility(of: request.range) {
            return store.range(request, as: encoding, on: queue, done)
        }
        wholeRange(request, as: encoding, done)
    }

    private func read(_ request: RangeRequest) async throws(StoreError) -> RangeResponse {
        guard let client else { throw .permissionDenied }
        if request.revision > 0 {
            let start: Int64 = try await gate.recentPast.start()
            guard request.revision >= start else { throw .compacted(at: start) }
        }
        let boundPods = ObjectSelector(.pod, node: client.host)
        var whole: RangeRequest = request
        (whole.limit, whole.bytesMax) = (0, 0)
        whole.keysOnly = false
        whole.countOnly = false
        switch client.visibility(of: request.range) {
        case .nothing: throw .permissionDenied
        case .everything: return try await store.range(request)
        case .ifUsed(let feature):
            try await feature.require(cache)
            return try await store.range(request)
        case .ifReferenced(let reference):
            try await client.require(reference, cache)
            // An earlier value may belong to another namespace of the same name.
            if request.revision > 0 {
                let present: Int64? = try await store.modRevision(of: request.range)
                guard let present, present <= request.revision else { throw .permissionDenied }
            }
            return try await store.range(request)
        case .summaries(let kind):
            var response: RangeResponse = try await store.range(request)
            response.keyValues = response.keyValues.map(gate.summaries(of: kind).remembered)
            return response
        case .ownEvent:
            let response: RangeResponse = try await store.range(whole)
            for found in response.keyValues {
                guard let event = try? Object.decode(found, as: .event), client.isSource(of: event)
                else { throw .permissionDenied }
            }
            return Self.answer(request, with: response.keyValues, at: response.revision)
        case .ofNode(let kind):
            return try await filter(whole, for: request) {
                (try? Object.decode($0, as: kind))?.boundNode == client.host
            }
        case .boundPods where whole == RangeRequest(ResourceKind.pod.prefix()):
            let list: CachedList = try await cache.list(boundPods, .current)
            return Self.answer(request, with: list.objects.map(\.keyValue), at: list.revision)
        case .boundPods:
            return try await filter(whole, for: request) {
                boundPods.matches(CachedObject($0, kind: .pod))
            }
        }
    }

    /// Answers `request` with the visible part of `whole`, of which it holds one page at a time.
    private func filter(
        _ whole: RangeRequest, for request: RangeRequest, _ isVisible: (KeyValue) -> Bool
    ) async throws(StoreError) -> RangeResponse {
        // No host asks for another order, for which all hosts' objects would have to be held.
        guard whole.sortTarget == .key, whole.sortOrder != .descending else {
            throw .permissionDenied
        }
        var pages = RangePages(whole)
        var visible: [KeyValue] = []
        var revision: Int64 = 0
        while let page: RangeResponse = try await pages.next(from: store) {
            if revision == 0 { revision = page.revision }
            visible += page.keyValues.filter(isVisible)
        }
        return Self.answer(request, with: visible, at: revision)
    }

    /// Counts and limits refer to the visible keys only.
    private static func answer(
        _ request: RangeRequest, with visible: [KeyValue], at revision: Int64
    ) -> RangeResponse {
        let limit: Int = request.limit > 0 ? Int(clamping: request.limit) : visible.count
        var page: [KeyValue] = request.countOnly ? [] : Array(visible.prefix(limit))
        for index in page.indices where request.keysOnly { page[index].value = [] }
        return RangeResponse(
            revision: revision, keyValues: page, more: visible.count > limit,
            count: Int64(visible.count))
    }

    public func watch(_ request: WatchRequest) -> any WatchStream {
        guard let client else { return RefusedWatch() }
        func recent(_ watch: any WatchStream) -> any WatchStream {
            request.startRevision == 0 ? watch : RecentWatch(watch, gate.recentPast)
        }
        return switch client.visibility(of: request.range) {
        case .everything: recent(gate.watch(request, nil))
        case .boundPods: recent(cache.storeWatch(request, ObjectSelector(.pod, node: client.host)))
        case .ifReferenced(let reference): ReferencedWatch(request, client, reference, cache)
        case .ifUsed(let feature): recent(FeatureWatch(gate.watch(request, nil), feature, cache))
        case .summaries(let kind): recent(gate.watch(request, gate.summaries(of: kind)))
        case .ownEvent, .ofNode, .nothing: RefusedWatch()
        }
    }

    public func status(_ done: @escaping Completion<StoreStatus>) { store.status(done) }

    // MARK: Writing

    /// Agents write by `commit`, which can be guarded; etcd's transactions are not for them.
    public func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        done(.failure(.permissionDenied))
    }

    public var commitsWhole: Bool { store.commitsWhole }

    public func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        guard let client else { return done(.failure(.permissionDenied)) }
        if let (key, value) = PauseKeys.report(in: request, by: client) {
            return PauseKeys.overwrite(key, with: value, in: store, done)
        }
        gate.submit(GatedCommit(client: client, pipeline: gate.pipeline, request: request), done)
    }

    public func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        done(.failure(.permissionDenied))
    }

    /// Leases are for Events and addresses, which go with them. No client can see another's.
    public func leaseGrant(
        id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>
    ) {
        guard client != nil, id == 0, ttlSeconds <= Self.leaseTTLSecondsMax else {
            return done(.failure(.permissionDenied))
        }
        store.leaseGrant(id: 0, ttlSeconds: ttlSeconds, done)
    }

    public func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        done(.failure(.permissionDenied))
    }
    public func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        guard case .network(let host)? = client else { return done(.failure(.permissionDenied)) }
        gate.addressSessions.renew(id, for: host, done)
    }
    public func leaseTimeToLive(
        id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>
    ) {
        done(.failure(.permissionDenied))
    }
    public func leases(_ done: @escaping Completion<[Int64]>) {
        done(.failure(.permissionDenied))
    }
}
