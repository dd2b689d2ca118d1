import Basics
import Glibc
import Host
import PodRuntime

/// Kills commands whose clients have left.
///
/// CRI can neither stop an exec nor name its process, so processes are matched to execs by their
/// start times. Nothing is killed while that match is ambiguous.
package final class ExecReaper: Sendable {
    struct Ticket: Sendable {
        let container: String
        let number: UInt64 = .random(in: .min ... .max)
    }

    /// Times are clock ticks since boot, as in /proc.
    package typealias Exec = (began: Int, isAbandoned: Bool)
    private typealias Leader = (session: Int32, parent: Int32, started: Int)

    private let running: Locked<[String: [UInt64: Exec]]> = Locked([:])
    /// The execs whose input is open.
    private let reading: Locked<[UInt64: Ticket]> = Locked([:])

    /// Call before every exec, including those of probes.
    func begin(in container: String, takesInput: Bool = false) -> Ticket {
        var now: timespec = timespec()
        _ = unsafe clock_gettime(CLOCK_BOOTTIME, &now)
        let exec: Exec = (now.tv_sec * 100 + now.tv_nsec / 10_000_000, false)
        let ticket = Ticket(container: container)
        running.withLock { $0[container, default: [:]][ticket.number] = exec }
        if takesInput { reading.withLock { $0[ticket.number] = ticket } }
        return ticket
    }

    func endInput(_ ticket: Ticket) { reading.withLock { $0[ticket.number] = nil } }

    /// Call it before the agent ends. The runtime then closes the input of each exec, and its
    /// command would take a part for the whole. Blocking.
    func killReaders() {
        let tickets: [Ticket] = reading.withLock { Array($0.values) }
        for ticket in tickets {
            running.withLock { $0[ticket.container]?[ticket.number]?.isAbandoned = true }
        }
        for container in Set(tickets.map(\.container)) {
            _ = send(SIGKILL, toAbandoned: Self.commands(in: container), in: container)
        }
    }

    func end(_ ticket: Ticket) {
        endInput(ticket)
        running.withLock { running in
            running[ticket.container]?[ticket.number] = nil
            if running[ticket.container]?.isEmpty == true { running[ticket.container] = nil }
        }
    }

    /// Sends SIGHUP after a grace, then SIGKILL. Returns when no process could be this exec's,
    /// because containerd does not report the end of a command that left much input unread.
    func abandon(_ ticket: Ticket, _ host: RuntimeHost) async throws {
        try await Task.sleep(for: .seconds(2))
        running.withLock { $0[ticket.container]?[ticket.number]?.isAbandoned = true }
        var signal: Int32 = SIGHUP
        var emptyScans: Int = 0
        let own: Exec? = running.withLock { $0[ticket.container]?[ticket.number] }
        let began: Int = own?.began ?? 0
        while emptyScans < 4 {
            let leaders: [Leader] = try await host.blocking { Self.commands(in: ticket.container) }
            if send(signal, toAbandoned: leaders, in: ticket.container) { signal = SIGKILL }
            if leaders.allSatisfy({ $0.started < began }) { emptyScans += 1 }
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// Kills a command that has run out of time, and ends its ticket.
    func kill(_ ticket: Ticket, _ host: RuntimeHost) async {
        defer { end(ticket) }
        running.withLock { $0[ticket.container]?[ticket.number]?.isAbandoned = true }
        for _ in 0..<5 {
            let leaders = try? await host.blocking { Self.commands(in: ticket.container) }
            if send(SIGKILL, toAbandoned: leaders ?? [], in: ticket.container) { return }
            try? await Task.sleep(for: .seconds(1))
        }
    }

    /// Returns whether any process got the signal.
    private func send(_ signal: Int32, toAbandoned leaders: [Leader], in container: String) -> Bool
    {
        let execs: [Exec] = running.withLock { Array($0[container, default: [:]].values) }
        let victims: [Int] = Self.abandoned(starts: leaders.map(\.started), execs: execs)
        for index in victims { Glibc.kill(-leaders[index].session, signal) }
        return !victims.isEmpty
    }

    /// The indices of the processes that can only belong to abandoned execs.
    ///
    /// An exec that began before the previous one's process appeared forms a group with it. A group
    /// counts if it has one process for each exec and all its execs are abandoned.
    package static func abandoned(starts: [Int], execs: [Exec]) -> [Int] {
        let execs: [Exec] = execs.sorted { $0.began < $1.began }
        var result: [Int] = []
        var first: Int = 0
        for last in execs.indices {
            let end: Int = last + 1 < execs.count ? execs[last + 1].began : .max
            let period: Range<Int> = execs[first].began..<end
            let found: [Int] = starts.indices.filter { period.contains(starts[$0]) }
            let group: ArraySlice<Exec> = execs[first...last]
            if found.count < group.count { continue }
            if found.count == group.count, group.allSatisfy(\.isAbandoned) { result += found }
            first = last + 1
        }
        return result
    }

    /// The processes in a container's cgroup that are younger siblings of its first process, and
    /// head a session. runc makes a command its session's leader. With crun, the leader is a helper
    /// that has ended.
    private static func commands(in container: String) -> [Leader] {
        var leaders: [Leader] = []
        for name in Files.kernelEntries("/proc") {
            guard let pid = Int32(name), pid > 1, case let session = getsid(pid), session > 1,
                session == pid || getsid(session) < 0,
                Files.kernelText("/proc/\(pid)/cgroup")?.contains(container) == true,
                let tail = Files.kernelText("/proc/\(pid)/stat")?.split(separator: ")").last
            else { continue }
            let fields: [Substring] = tail.split(separator: " ")
            guard fields.count > 19, let parent = Int32(fields[1]), let started = Int(fields[19])
            else { continue }
            leaders.append((session, parent, started))
        }
        leaders.sort { $0.started < $1.started }
        return leaders.dropFirst().filter { $0.parent == leaders[0].parent }
    }
}
