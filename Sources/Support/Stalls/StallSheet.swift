package import Basics
import CMartlet
import Glibc
import Host

/// The stalls that a host's supervisor knows of, for `martlet status` and the agent.
///
/// The sheet is a file in memory, which others open through `/proc`. It therefore works while the
/// disk hangs, and ends with its process. Its lines are a heading, the monotonic time of writing in
/// nanoseconds, and a sentence for each stall. Newlines fill the rest of its one page.
package final class StallSheet: Sendable {
    private static let heading: String = "martlet stalls 1"
    private static let bytes: Int = 4_096
    /// A supervisor writes its sheet once a second.
    private static let ageMillisecondsMax: UInt64 = 15_000

    private let descriptor: Int32 = martlet_memory_file()

    package init() {}

    deinit { close(descriptor) }

    /// - Parameter now: nil if the supervisor may legitimately take long before it writes again.
    package func write(_ stalls: [String], now: MonotonicTime?) {
        let lines: [String] = [Self.heading, "\(now?.nanoseconds ?? .max)"] + stalls
        let page: Bytes =
            Bytes(lines.joined(separator: "\n").utf8) + Bytes(repeating: 0x0a, count: Self.bytes)
        _ = unsafe pwrite(descriptor, page, Self.bytes, 0)
    }

    /// The path of a process's sheet; nil if it has none.
    package static func path(in pid: Int32) -> String? {
        Files.kernelEntries("/proc/\(pid)/fd").map { "/proc/\(pid)/fd/\($0)" }.first {
            Files.linkTarget($0)?.hasPrefix("/memfd:") == true && read($0, now: nil) != nil
        }
    }

    /// The sheet's stalls; nil if it is gone. With `now`, that includes the supervisor's own stall.
    package static func read(_ path: String, now: MonotonicTime?) -> [String]? {
        guard let page: Bytes = try? Files.read(path, bytesMax: bytes),
            page.starts(with: (heading + "\n").utf8)
        else { return nil }
        let lines: [String] = page.split(separator: 0x0a).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard let time: UInt64 = lines.dropFirst().first.flatMap({ UInt64($0) }) else { return nil }
        let age: UInt64 = now?.milliseconds(since: MonotonicTime(nanoseconds: time)) ?? 0
        let own: String = "the supervisor is stalled: it restarts no process, and its disk may hang"
        return lines.dropFirst(2) + (age > ageMillisecondsMax ? [own] : [])
    }
}
