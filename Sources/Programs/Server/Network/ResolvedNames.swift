import Basics
import Glibc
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
                let found: [IPAddress] = Self.lookUp(name)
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
        while (try? await Task.sleep(for: .seconds(10))) != nil {
            await refresh(hosts(), waitingMilliseconds: 600_000)
        }
    }

    private static func lookUp(_ name: String) -> [IPAddress] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(name, nil, &hints, &first) == 0 else { return [] }
        defer { unsafe freeaddrinfo(first) }
        var found: Set<IPAddress> = []
        var next: UnsafeMutablePointer<addrinfo>? = unsafe first
        while found.count < 64, let entry = unsafe next?.pointee {
            var text = [CChar](repeating: 0, count: 64)
            let status: Int32 = unsafe getnameinfo(
                entry.ai_addr, entry.ai_addrlen, &text, 64, nil, 0, NI_NUMERICHOST)
            let bytes: Bytes = text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
            if status == 0, let address = IPAddress(String(decoding: bytes, as: UTF8.self)) {
                found.insert(address)
            }
            unsafe next = entry.ai_next
        }
        return found.sorted()
    }
}
