import Basics
import Host
import Kinds
public import Logging
public import NIOCore
import Objects
public import Reconciling
import ViewRules
import Views

/// Keeps the kernel's rules in step with Services and EndpointSlices.
///
/// Changes that arrive while the backend is busy are merged by Service, so a burst costs one more
/// transaction and the backlog never exceeds the number of Services.
public final class ProxyPlugin: Sendable {
    private struct Work {
        /// Nil until the first view has been seen. Rules from before a restart stay until then.
        var services: [String: CompiledService]?
        /// When the oldest of these changes arrived.
        var changed: MonotonicTime?
        var isCheckDue: Bool = false
        var isPosted: Bool = false
    }

    private static let checkInterval: Duration = .seconds(5)

    public let metrics: ProxyMetrics = ProxyMetrics()
    private let host: Locked<HostTopology>
    private let backend: any ProxyBackend
    private let log: Logger
    private let work: Locked<Work> = Locked(Work())
    private let wakeups: Mailbox<Void> = Mailbox()

    public init(
        host: HostTopology, backend: any ProxyBackend, log: Logger
    ) {
        self.host = Locked(host)
        self.backend = backend
        self.log = log
    }

    /// Takes the changes of a view of Services, EndpointSlices and Nodes.
    public func observe(_ view: ClusterView, _ changes: [Change]) {
        let old: HostTopology = host.withLock { $0 }
        var topology: HostTopology = old
        for (index, node) in old.nodes.enumerated() {
            topology.nodes[index].zone =
                view.object(.node, "", node.name)?.label(ServiceLabels.zone)
        }
        var keys: Set<ObjectReference> = Set(changes.flatMap(\.services))
        if topology != old {
            host.withLock { [topology] in $0 = topology }
            keys.formUnion(view.all(.service).map { ObjectReference($0) })
        }
        var compiled: [String: CompiledService] = [:]
        for key in keys {
            compiled["\(key.namespace)/\(key.name)"] = RouteCompiler.compile(
                view[key].map { CoreV1.Service($0) } ?? .absent,
                slices: view.endpointSlices(of: key).map { DiscoveryV1.EndpointSlice($0) },
                host: topology)
        }
        post { [compiled] work in
            if work.services == nil { work.services = [:] }
            if work.changed == nil, !compiled.isEmpty { work.changed = MonotonicTime.now() }
            work.services?.merge(compiled) { _, new in new }
        }
    }

    /// Runs until the task is cancelled, and leaves the rules in place.
    ///
    /// `report` is called after the first transaction, and whenever the outcome changes.
    public func run(group: any EventLoopGroup, report: (ProxyError?) -> Void) async {
        async let timer: Void = scheduleChecks()
        var table = RouteTable()
        var listeners = ListenerSet(group: group, log: log)
        var flows = StaleFlows()
        var succeeded: Bool?
        var changed: MonotonicTime?
        while !Task.isCancelled {
            let batch: Work = await nextWork()
            guard !Task.isCancelled, let services = batch.services else { continue }
            let started: MonotonicTime = .now()
            changed = changed ?? batch.changed
            let (old, new) = table.update(services.mapValues(\.routes))
            flows.note(old: old, new: new)
            var isCurrent: Bool = succeeded == true
            if isCurrent { isCurrent = await update(old, new, verifying: batch.isCheckDue) }
            var failure: ProxyError?
            if !isCurrent {
                let all: RouteSet = table.all
                flows.note(old: RouteSet(), new: all)
                do { try await backend.replace(with: all) } catch { failure = error }
            }
            if failure == nil {
                metrics.synced(started: started, changed: changed)
                changed = nil
            }
            await listeners.update(services)
            if batch.isCheckDue { await listeners.retry() }
            if succeeded != (failure == nil) { report(failure) }
            succeeded = failure == nil
            if failure == nil, !flows.isEmpty {
                do { try await flows.delete() } catch {
                    log.warning("stale UDP flows remain: \(error)")
                }
                flows = StaleFlows()
            }
        }
        await listeners.close()
        await timer
    }

    /// False if the kernel may now differ from the table.
    private func update(_ old: RouteSet, _ new: RouteSet, verifying: Bool) async -> Bool {
        do {
            try await backend.update(from: old, to: new)
        } catch {
            log.warning("rewriting all Service rules: \(error)")
            return false
        }
        guard verifying, await !backend.isIntact() else { return true }
        log.warning("rewriting all Service rules: another program has removed them")
        return false
    }

    private func nextWork() async -> Work {
        _ = await wakeups.next()
        return work.withLock { work in
            let taken: Work = work
            work = Work(services: taken.services == nil ? nil : [:])
            return taken
        }
    }

    /// Its last post wakes `run` after a cancellation.
    private func scheduleChecks() async {
        while (try? await Task.sleep(for: Self.checkInterval)) != nil {
            post { $0.isCheckDue = true }
        }
        wakeups.post(())
    }

    private func post(_ change: @Sendable (inout Work) -> Void) {
        let wasPosted: Bool = work.withLock { work in
            change(&work)
            defer { work.isPosted = true }
            return work.isPosted
        }
        if !wasPosted { wakeups.post(()) }
    }
}
