import Basics
import Documents

/// What all nodes together have done.
final class Tally: Sendable {
    private let counts: Locked<JSON> = Locked([:])

    var json: JSON { counts.withLock { $0 } }

    func count(_ name: String) {
        counts.withLock { $0[name] = .integer(($0[name]?.intValue ?? 0) + 1) }
    }

    /// Repeats the work until it succeeds, and counts the failures.
    func retry(_ what: String, _ work: () async throws -> Void) async {
        while !Task.isCancelled {
            do {
                return try await work()
            } catch {
                let text: String = "\(what): \(error)"
                counts.withLock { $0["lastFailure"] = .string(text) }
                count("failures")
                try? await Task.sleep(for: .milliseconds(500))
            }
        }
    }
}

struct LoadError: Error, CustomStringConvertible {
    let description: String
}
