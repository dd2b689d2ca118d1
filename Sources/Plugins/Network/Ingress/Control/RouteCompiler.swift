import Basics
import IngressRoutes
import Kinds
import NIOPosix
import NetworkBudget
import ObjectCache
import Objects
import Reconciling
import Streams

/// Compiles each namespace by itself, so that a costly one delays no other. A namespace uses one
/// thread at a time, and changes that arrive meanwhile are compiled together.
final class RouteCompiler: Sendable {
    private struct State {
        var latest: [String: NamespaceRoutes] = [:]
        var waiting: [String: NamespaceObjects] = [:]
        var running: Set<String> = []
        var finished: [String: NamespaceRoutes] = [:]
        /// The namespaces of the first view that have no result yet.
        var missing: Set<String>?
        var pinHolder: Object?
    }

    /// Yields when `takeResults` has something new.
    let results: AsyncStream<Void>
    private let announce: AsyncStream<Void>.Continuation
    private let state: Locked<State> = Locked(State())
    private let threads: NIOThreadPool = NIOThreadPool(numberOfThreads: 4)
    private let memory: RouteAccounts

    init(memory: SharedBudget) {
        self.memory = RouteAccounts(memory)
        (results, announce) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        threads.start()
    }

    func stop() async { try? await threads.shutdownGracefully() }

    func observe(_ view: ClusterView, _ changes: [Change]) {
        var names: Set<String> = []
        if changes.contains(where: { $0.kind == .ingressClass }) {
            names = Set(view.entries(.ingress).map(\.namespace))
            state.withLock { $0.pinHolder = view[AuthenticationPin.holder] }
            announce.yield()
        }
        for account in [memory.routes, memory.backends] {
            names.formUnion(account.takeTurned().map(\.namespace))
        }
        state.withLock { state in
            for change in changes where change.kind != .ingressClass {
                let name: String = change.latest.namespace
                if change.kind == .ingress || state.running.contains(name)
                    || state.latest[name]?.isAffected(by: change) == true
                {
                    names.insert(name)
                }
            }
            guard state.missing == nil else { return }
            state.missing = names
            announce.yield()
        }
        for name in names {
            let objects = NamespaceObjects(view, namespace: name)
            let isIdle: Bool = state.withLock { state in
                state.waiting[name] = objects
                return state.running.insert(name).inserted
            }
            if isIdle { schedule(name) }
        }
    }

    /// `isComplete` once these and earlier results cover all namespaces of the first view.
    func takeResults() -> (routes: [NamespaceRoutes], isComplete: Bool) {
        state.withLock { state in
            defer { state.finished = [:] }
            return (Array(state.finished.values), state.missing?.isEmpty == true)
        }
    }

    /// It is at least as new as the results that were taken before.
    var pinHolder: Object? { state.withLock { $0.pinHolder } }

    private func schedule(_ name: String) {
        threads.submit { [self] status in
            guard status == .active else { return }
            let (objects, earlier) = state.withLock {
                ($0.waiting.removeValue(forKey: name), $0.latest[name])
            }
            guard let objects else { return }
            let routes = NamespaceRoutes(objects, after: earlier, rule: .forObjects, memory: memory)
            let hasMore: Bool = state.withLock { state in
                state.latest[name] = routes.entries.isEmpty ? nil : routes
                state.finished[name] = routes
                state.missing?.remove(name)
                if state.waiting[name] == nil { state.running.remove(name) }
                return state.waiting[name] != nil
            }
            announce.yield()
            if hasMore { schedule(name) }
        }
    }
}
