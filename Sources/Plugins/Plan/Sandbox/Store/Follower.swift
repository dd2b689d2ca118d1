import Basics
import ObjectCache

/// A process's list and watch. As the real ones do, it lists again after every interruption.
final class Follower {
    private let link: StoreLink
    private let wants: ((CacheEvent) -> Bool)?
    private let onList: () -> Void
    private let onBatch: (CacheBatch) -> Void
    /// The number of the next commit; nil if a list is due.
    private var position: Int?
    /// Why a list is due.
    private var causes: [Mishap] = []
    private var isScheduled: Bool = false
    private var isClosed: Bool = false

    private var store: SandboxStore { link.store }

    /// `onList` reads the store's objects. Commits without a wanted event may be skipped.
    init(
        _ link: StoreLink, wants: ((CacheEvent) -> Bool)? = nil, onList: @escaping () -> Void,
        onBatch: @escaping (CacheBatch) -> Void
    ) {
        self.link = link
        self.wants = wants
        self.onList = onList
        self.onBatch = onBatch
        link.follower = self
        link.store.followers.append(self)
        wake()
    }

    var isCurrent: Bool { position == store.historyEnd }

    func close() {
        (isClosed, position) = (true, nil)
        store.followers.removeAll { $0 === self }
    }

    func interrupt(_ cause: Mishap?) {
        position = nil
        if let cause { causes.append(cause) }
    }

    func offer(_ batch: CacheBatch) {
        if let wants, position == store.historyEnd - 1, !batch.events.contains(where: wants) {
            position = store.historyEnd
        } else {
            wake()
        }
    }

    func wake() {
        guard !isScheduled, link.isReachable else { return }
        isScheduled = true
        let timeline: Timeline = store.timeline
        let due = timeline.now.advanced(milliseconds: timeline.jitter(link.watchDelayMilliseconds))
        if link.watchDelayMilliseconds > StoreLink.usualDelayMilliseconds {
            link.onMishap?(.lateWatch)
        }
        if link.stalledUntil > due { link.onMishap?(.staleWatch) }
        timeline.at(max(due, link.stalledUntil)) {
            self.isScheduled = false
            self.catchUp()
        }
    }

    /// Delivers everything that the store has, unless the watch is stalled.
    func catchUp() {
        guard !isClosed, link.isReachable else { return }
        guard link.stalledUntil <= store.timeline.now else { return wake() }
        if let position, position < store.historyStart { interrupt(.compaction) }
        guard let start: Int = position else {
            for cause in causes { link.onMishap?(cause) }
            (position, causes) = (store.historyEnd, [])
            return onList()
        }
        position = store.historyEnd
        for number in start..<store.historyEnd {
            onBatch(store.history[number - store.historyStart])
        }
    }
}
