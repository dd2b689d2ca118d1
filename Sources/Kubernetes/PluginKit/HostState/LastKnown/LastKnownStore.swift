import Basics
import Crypto
import GatewayKinds
import Kinds
public import Logging
import Objects
public import Store

/// A store that keeps what it lists and watches on disk, and lists from there while no server
/// answers. The watch that follows such a list ends when there is something newer to list.
///
/// It keeps whole kinds, single Secrets and ConfigMaps, and answers a list in one page.
public final class LastKnownStore: Store {
    private struct State {
        var isAway: Bool = false
        /// The revision of the list on disk, by file name.
        var listed: [String: Int64] = [:]
        var openWatches: [String: Int] = [:]
        /// Sweeps since a file was last used.
        var idleSweeps: [String: Int] = [:]
        var waiting: [ObjectIdentifier: (name: String, watch: IdleWatch)] = [:]
        /// The pod records with which the last list of EndpointSlices was corrected.
        var records: [String: [PodRecord]]?
    }

    /// The revision given to every list from disk. It is lower than that of any real cluster.
    private static let diskRevision: Int64 = 1
    private static let slices: String = ResourceKind.endpointSlice.plural
    private static let away: StoreError = StoreError(.unavailable, "no server answers")

    private let remote: any Store
    private let copies: LastKnownFolder
    private let nodes: [String: String]
    private let log: Logger
    private let state: Locked<State> = Locked(State())
    private let outages = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    /// `nodes` has the directories with the pod records of this host's nodes, by name.
    public init(_ remote: any Store, folder: String, nodes: [String: String], log: Logger) {
        self.remote = remote
        self.nodes = nodes
        self.log = log
        copies = LastKnownFolder(path: folder, failedWrite: .delete, log: log)
    }

    /// Looks for a server while none answers, and deletes unused copies while one does. Returns
    /// after a cancellation, with everything on disk.
    public func run(sweepingEvery interval: Duration = .seconds(10)) async {
        await withDiscardingTaskGroup { tasks in
            tasks.addTask {
                while (try? await Task.sleep(for: interval)) != nil { await self.sweep() }
            }
            for await _ in outages.stream {
                await withTaskGroup(of: Void.self) { outage in
                    outage.addTask { await self.whileAway { self.followRecords() } }
                    outage.addTask { await self.whileAway { await self.probe() } }
                    await outage.next()
                    outage.cancelAll()
                }
            }
        }
        await copies.keep { _ in true }
    }

    private func whileAway(_ step: () async -> Void) async {
        while (try? await Task.sleep(for: .milliseconds(250))) != nil, isAway { await step() }
    }

    public func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        Task {
            do throws(StoreError) {
                done(.success(try await read(request)))
            } catch {
                done(.failure(error))
            }
        }
    }

    public func watch(_ request: WatchRequest) -> any WatchStream {
        guard let name = Self.name(of: request.range) else { return remote.watch(request) }
        let listed: Int64 = request.startRevision &- 1
        if listed == Self.diskRevision { return idleWatch(name) }
        state.withLock { $0.openWatches[name, default: 0] += 1 }
        let opened: MonotonicTime = .now()
        return TappedWatch(remote.watch(request)) { [self] events in
            guard state.withLock({ $0.listed[name] }) == listed else { return true }
            copies.append(name, events, syncs: name == ResourceKind.networkPolicy.plural)
            return !copies.isLost(name) || MonotonicTime.now().milliseconds(since: opened) < 60_000
        } onEnd: { [self] in
            state.withLock { state in
                let left: Int = state.openWatches[name, default: 0] - 1
                state.openWatches[name] = left > 0 ? left : nil
            }
        }
    }

    /// Nil for a range that is not kept: all but a whole kind and a single Secret or ConfigMap.
    private static func name(of range: KeyRange) -> String? {
        if range.end == .single {
            guard let kind = ResourceKind.parse(key: range.start)?.kind,
                kind == .secret || kind == .configMap
            else { return nil }
            return kind.singular + "-" + Bytes(SHA256.hash(data: range.start)).hex
        }
        return (Kinds.all + GatewayAPI.kinds).first { $0.prefix() == range }?.plural
    }

    private var isAway: Bool { state.withLock { $0.isAway } }

    private var records: [String: [PodRecord]] { nodes.compactMapValues(PodRecord.read(in:)) }

    private func read(_ request: RangeRequest) async throws(StoreError) -> RangeResponse {
        var plain = RangeRequest(request.range, limit: request.limit)
        plain.bytesMax = request.bytesMax
        let name: String? = request == plain ? Self.name(of: request.range) : nil
        var failure: StoreError = Self.away
        // Without a copy on disk, the server is asked even if it seems to be down.
        if isAway, let name, !copies.has(name) { await probe() }
        if !isAway {
            do throws(StoreError) {
                guard let name else { return try await remote.range(request) }
                return try await list(request, as: name)
            } catch {
                guard Self.meansAway(error) else { throw error }
                failure = error
                setAway(true)
            }
        }
        guard let name, var content = await copies.read(name) else { throw failure }
        if name == Self.slices {
            let records: [String: [PodRecord]] = self.records
            state.withLock { $0.records = records }
            let services: [KeyValue] = await copies.read(ResourceKind.service.plural) ?? []
            for (node, own) in records {
                let local = LocalEndpoints(node: node, records: own, services: services)
                content = content.map(local.corrected)
            }
        }
        return RangeResponse(
            revision: Self.diskRevision, keyValues: content, more: false,
            count: Int64(content.count))
    }

    private func list(_ first: RangeRequest, as name: String) async throws(StoreError)
        -> RangeResponse
    {
        var whole: RangeResponse = try await remote.range(first)
        var pages = RangePages(first)
        pages.advance(past: whole)
        while let page: RangeResponse = try await pages.next(from: remote) {
            whole.keyValues += page.keyValues
            whole.more = page.more
        }
        state.withLock { [revision = whole.revision] state in
            state.listed[name] = revision
            state.idleSweeps[name] = 0
        }
        copies.replace(name, with: whole.keyValues)
        // Many large Secrets would otherwise wait in memory for a slower disk.
        if first.range.end == .single, whole.keyValues.contains(where: { $0.value.count > 1 << 15 })
        {
            await copies.keep { _ in true }
        }
        return whole
    }

    private func idleWatch(_ name: String) -> IdleWatch {
        let watch = IdleWatch { [weak self] id in self?.state.withLock { $0.waiting[id] = nil } }
        state.withLock { $0.waiting[ObjectIdentifier(watch)] = (name, watch) }
        if !isAway { watch.end(Self.outdated) }
        return watch
    }

    private static let outdated: StoreError = StoreError(
        .unavailable, "the copy on disk is outdated")

    private static func meansAway(_ error: StoreError) -> Bool {
        error.code == .unavailable || error.code == .timeout
    }

    private func setAway(_ isAway: Bool) {
        let wasAway: Bool = state.withLock { state in
            defer { state.isAway = isAway }
            return state.isAway
        }
        guard wasAway != isAway else { return }
        if isAway {
            outages.continuation.yield()
            return log.warning("no server answers; using the last known objects")
        }
        log.info("a server answers again")
        for entry in state.withLock({ $0.waiting }).values { entry.watch.end(Self.outdated) }
    }

    private func probe() async {
        var request = RangeRequest(ResourceKind.ingressClass.prefix())
        request.countOnly = true
        do throws(StoreError) {
            _ = try await remote.range(request)
        } catch {
            if Self.meansAway(error) { return }
        }
        setAway(false)
    }

    private func followRecords() {
        guard records != state.withLock({ $0.records }) else { return }
        for entry in state.withLock({ $0.waiting }).values where entry.name == Self.slices {
            entry.watch.end(Self.outdated)
        }
    }

    /// A file goes at the third sweep without use. So does one from before a restart, at the
    /// third sweep with a server.
    private func sweep() async {
        guard !isAway else { return state.withLock { $0.idleSweeps = [:] } }
        await copies.keep { [state] name in
            state.withLock { state in
                let idle: Int =
                    state.openWatches[name] == nil ? state.idleSweeps[name, default: 0] + 1 : 0
                state.idleSweeps[name] = idle < 3 ? idle : nil
                if idle >= 3 { state.listed[name] = nil }
                return idle < 3
            }
        }
    }

    // MARK: Passed on

    public func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        remote.transaction(request, done)
    }

    public func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        remote.commit(request, done)
    }

    public func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        remote.compact(to: revision, done)
    }

    public func leaseGrant(
        id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>
    ) {
        remote.leaseGrant(id: id, ttlSeconds: ttlSeconds, done)
    }

    public func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        remote.leaseRevoke(id: id, done)
    }

    public func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        remote.leaseKeepAlive(id: id, done)
    }

    public func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        remote.leaseTimeToLive(id: id, keys: keys, done)
    }

    public func leases(_ done: @escaping Completion<[Int64]>) { remote.leases(done) }

    public func status(_ done: @escaping Completion<StoreStatus>) { remote.status(done) }
}
