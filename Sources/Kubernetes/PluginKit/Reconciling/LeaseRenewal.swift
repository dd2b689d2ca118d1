import Basics
import Host
import ObjectCache
import Store

/// Keeps a lease alive until released. It needs no task, so busy tasks cannot delay it.
///
/// While the store is unreachable the lease may expire unnoticed. The fence in each commit keeps
/// a deposed leader from writing.
final class LeaseRenewal: Sendable {
    /// Signalled when the lease is lost.
    let wakeup: Wakeup = Wakeup()
    private let store: any Store
    private let lease: Int64
    private let periodMilliseconds: UInt64
    /// From a request until one succeeds.
    private let isRenewing: Locked<Bool> = Locked(false)
    private let lost: Locked<Bool> = Locked(false)
    private let clock: Locked<UptimeClock>

    init(store: any Store, lease: Int64, ttlSeconds: Int64) {
        self.store = store
        self.lease = lease
        periodMilliseconds = UInt64(ttlSeconds) * 1000 / 3
        clock = Locked(UptimeClock(trustMilliseconds: UInt64(ttlSeconds) * 1000, now: .now()))
        scheduleBeat()
    }

    var isLost: Bool { lost.withLock { $0 } }

    var uptime: MonotonicTime { clock.withLock { $0.read(now: .now()) } }

    /// The renewals of a process fall due together.
    private func scheduleBeat() {
        Pulse.deadlines.schedule(at: Pulse.beat(ofMilliseconds: periodMilliseconds)) {
            [weak self] in
            guard let self else { return }
            scheduleBeat()
            if !isRenewing.withLock({ exchange(&$0, with: true) }) { renew() }
        }
    }

    private func renew() {
        store.leaseKeepAlive(id: lease) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success:
                clock.withLock { $0.storeAnswered(now: .now()) }
                isRenewing.withLock { $0 = false }
            case .failure(let error) where error.code == .notFound:
                lost.withLock { $0 = true }
                wakeup.signal()
            case .failure:
                Pulse.deadlines.schedule(at: .now().advanced(milliseconds: 200)) { [weak self] in
                    self?.renew()
                }
            }
        }
    }
}
