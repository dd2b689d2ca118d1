import Basics
import Host

/// Polls the condition, and throws `problem` when the time is over. An error counts only if it
/// lasts to the end. Blocks.
package func waitUntil(_ problem: String, seconds: UInt64, _ condition: () throws -> Bool) throws {
    let start = MonotonicTime.now()
    while MonotonicTime.now().milliseconds(since: start) / 1_000 < seconds {
        if (try? condition()) == true { return }
        try blockOn { try await Task.sleep(for: .milliseconds(100)) }
    }
    guard try condition() else { throw HostError("\(problem) after \(seconds) s") }
}
