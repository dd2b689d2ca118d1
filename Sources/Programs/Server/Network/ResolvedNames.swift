import Basics
import Host
import Supervisor

/// The addresses of servers that are known by name. A name keeps its last ones while it does not
/// resolve.
final class ResolvedNames: Sendable {
    private let known: Locked<[String: [IPAddress]]> = Locked([:])

    /// Never waits. An address stands for itself.
    func addresses(of host: String) -> [IPAddress] {
        IPAddress(host).map { [$0] } ?? known.withLock { $0[host] } ?? []
    }

    /// Looks the names up on a thread, which a silent resolver may hold for many seconds. Waits for
    /// it only as long as given, or until the task is cancelled.
    func refresh(_ hosts: [String], waitingMilliseconds: UInt64) async {
        let names: [String] = hosts.filter { IPAddress($0) == nil }
        guard !names.isEmpty else { return }
        let isDone: Locked<Bool> = Locked(false)
        startThread("resolver") { [known] in
            for name in names {
                let found: [IPAddress] = resolveName(name)
                if !found.isEmpty { known.withLock { $0[name] = found } }
            }
            isDone.withLock { $0 = true }
        }
        let end: MonotonicTime = .now().advanced(milliseconds: waitingMilliseconds)
        while !isDone.withLock({ $0 }), MonotonicTime.now() < end,
            (try? await Task.sleep(for: .milliseconds(20))) != nil
        {}
    }

    /// Looks the names up again and again, until the task is cancelled.
    func keep(_ hosts: () -> [String]) async {
        while await Pulse.deadlines.nextBeat(ofMilliseconds: 10_000) {
            await refresh(hosts(), waitingMilliseconds: 600_000)
        }
    }
}
