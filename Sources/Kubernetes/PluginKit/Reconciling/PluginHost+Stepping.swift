package import Basics
import ObjectCache
import PluginCore
import Store

/// One term of leadership that a simulation advances step by step, in place of `PluginHost.run`.
/// The host's cache must be a driven one. A step waits for nothing but webhooks and jobs.
package final class SteppedTerm {
    private let host: PluginHost
    private let term: Leadership.Term
    private let updates: CacheSubscription
    private var uptime: UptimeClock
    /// The revision that the view must show before anything is reconciled.
    private var awaited: Int64 = 1
    private var hasStarted: Bool = false

    /// Nil while another process leads.
    package init?(_ host: PluginHost) async throws {
        guard let term: Leadership.Term = try await host.leadership.attempt() else { return nil }
        self.host = host
        self.term = term
        updates = CacheSubscription(
            host.cache, kinds: host.configuration.kinds, abridgement: host.configuration.abridgement
        )
        uptime = UptimeClock(
            trustMilliseconds: UInt64(host.configuration.leaseSeconds) * 1000,
            now: host.cache.monotonicTime)
        awaited = term.createRevision
        host.prepare(wakeup: updates.wakeup)
    }

    /// Drops the view and the reconcilers' memory.
    package func end() { host.forget() }

    /// Renews the lease. Throws if it is gone.
    package func renew() async throws {
        do throws(StoreError) {
            _ = try await host.store.leaseKeepAlive(id: term.lease)
            uptime.storeAnswered(now: host.cache.monotonicTime)
        } catch {
            if error.code == .notFound { throw PluginHost.LeadershipLost() }
        }
    }

    /// Takes the cache's changes and makes at most one commit. Returns when there is more to do
    /// without another change, or nil for never. Throws if the term is over.
    package func step() async throws -> MonotonicTime? {
        let now: MonotonicTime = host.cache.monotonicTime
        host.follow(updates, uptime: uptime.read(now: now))
        guard host.view.revision >= awaited else { return nil }
        if !hasStarted { host.addStartKeys() }
        hasStarted = true
        while host.needsKinds() {
            guard try await host.updateKinds(updates) else { return nil }
        }
        for entry in host.parked.entries.values { await entry.task.value }
        await host.jobs?.finish()
        host.collectWork()
        guard !host.queue.isEmpty else { return host.queue.nextTime() }
        awaited = max(awaited, try await host.commitReady(term))
        return now
    }
}
