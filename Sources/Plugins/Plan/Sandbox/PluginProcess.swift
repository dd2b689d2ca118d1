import Basics
import ObjectCache
import Pipeline
import Reconciling

/// A process that runs one plugin on the real `PluginHost`, with a cache and a pipeline of its own.
package final class PluginProcess {
    package let link: StoreLink
    /// How often it has begun to lead.
    package private(set) var termCount: Int = 0

    private let clock: HostClock
    private let configuration: PluginHost.Configuration
    private let reconcilers: @Sendable () -> [any Reconciler]
    private let makePipeline: (ObjectCache) -> WritePipeline
    private var running: (host: PluginHost, cache: ObjectCache)?
    private var leading: (term: SteppedTerm, follower: Follower)?
    /// A host that is released withdraws its custom kinds from the process, also its successor's.
    private var crashed: [PluginHost] = []
    private var nextStep: MonotonicTime?
    private var pausedUntil: MonotonicTime = MonotonicTime(nanoseconds: 0)

    private var timeline: Timeline { clock.timeline }

    init(
        _ link: StoreLink, _ clock: HostClock, _ configuration: PluginHost.Configuration,
        pipeline: @escaping (ObjectCache) -> WritePipeline,
        reconcilers: @escaping @Sendable () -> [any Reconciler]
    ) {
        self.link = link
        self.clock = clock
        self.configuration = configuration
        self.reconcilers = reconcilers
        makePipeline = pipeline
        start()
    }

    package var isLeading: Bool { leading != nil }

    /// Does nothing if it runs.
    package func start() {
        guard running == nil else { return }
        let cache = ObjectCache(store: link, simulation: clock.inputs)
        var settings: PluginHost.Configuration = configuration
        settings.environment.pipeline = makePipeline(cache)
        // The pacer measures real time.
        settings.pacesCostlyKeys = false
        let host = PluginHost(
            store: link, configuration: settings, seed: timeline.random.next(),
            reconcilers: reconcilers)
        running = (host, cache)
        timeline.after(timeline.jitter(5)) { await self.tick(host) }
    }

    /// Loses all its memory. Its lease is left to expire.
    package func crash() {
        endTerm()
        if let running { crashed.append(running.host) }
        running = nil
    }

    /// Does nothing for a while, and then goes on with what it knew.
    package func pause(milliseconds: UInt64) {
        pausedUntil = timeline.now.advanced(milliseconds: milliseconds)
    }

    private func endTerm() {
        leading?.term.end()
        leading?.follower.close()
        (leading, nextStep) = (nil, nil)
    }

    /// Campaigns or renews the lease, once a second.
    private func tick(_ host: PluginHost) async {
        guard let running, running.host === host else { return }
        timeline.after(1_000) { await self.tick(host) }
        guard pausedUntil <= timeline.now else { return }
        if let leading {
            do { try await leading.term.renew() } catch { endTerm() }
            return
        }
        guard let term = try? await SteppedTerm(host) else { return }
        let (store, cache) = (link.store, running.cache)
        let follower = Follower(link) { [unowned self] in
            cache.install(store.objects.objects, at: store.revision)
            schedule(timeline.now)
        } onBatch: { [unowned self] batch in
            cache.apply(batch)
            schedule(timeline.now)
        }
        leading = (term, follower)
        termCount += 1
    }

    private func schedule(_ time: MonotonicTime) {
        let due: MonotonicTime = max(time, timeline.now.advanced(milliseconds: 1), pausedUntil)
        if let nextStep, nextStep <= due { return }
        nextStep = due
        timeline.at(due) { await self.step(due) }
    }

    private func step(_ due: MonotonicTime) async {
        guard nextStep == due, let term: SteppedTerm = leading?.term else { return }
        nextStep = nil
        guard pausedUntil <= timeline.now else { return schedule(pausedUntil) }
        do {
            if let next: MonotonicTime = try await term.step() { schedule(next) }
        } catch {
            endTerm()
        }
    }
}
