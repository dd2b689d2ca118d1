import Basics
import Dispatch
import ObjectCache
import Store

/// Keeps a lease alive until released. It has its own queue, so busy tasks cannot delay it.
///
/// While the store is unreachable the lease may expire unnoticed. The fence in each commit keeps
/// a deposed leader from writing.
final class LeaseRenewal: Sendable {
    /// Signalled when the lease is lost.
    let wakeup: Wakeup = Wakeup()
    private let store: any Store
    private let lease: Int64
    private let periodMilliseconds: Int
    private let queue: DispatchQueue = DispatchQueue(label: "lease-renewal")
    private let lost: Locked<Bool> = Locked(false)
    private let clock: Locked<UptimeClock>

    init(store: any Store, lease: Int64, ttlSeconds: Int64) {
        self.store = store
        self.lease = lease
        periodMilliseconds = Int(ttlSeconds) * 1000 / 3
        clock = Locked(UptimeClock(trustMilliseconds: UInt64(ttlSeconds) * 1000, now: .now()))
        schedule(after: periodMilliseconds)
    }

    var isLost: Bool { lost.withLock { $0 } }

    var uptime: MonotonicTime { clock.withLock { $0.read(now: .now()) } }

    private func schedule(after milliseconds: Int) {
        queue.asyncAfter(deadline: .now() + .milliseconds(milliseconds)) { [weak self] in
            self?.renew()
        }
    }

    private func renew() {
        store.leaseKeepAlive(id: lease) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success:
                clock.withLock { $0.storeAnswered(now: .now()) }
                schedule(after: periodMilliseconds)
            case .failure(let error) where error.code == .notFound:
                lost.withLock { $0 = true }
                wakeup.signal()
            case .failure: schedule(after: 200)
            }
        }
    }
}
