import Basics
import HTTP
import Objects

/// Answers a request with 504 once its `timeout` has passed, and cancels its work.
///
/// The work keeps its seat until it has really ended, so short timeouts do not evade fairness.
final class RequestDeadline: Sendable {
    private enum Answerer { case work, timer }

    static let error: APIError = .timeout("the request did not complete within its timeout")

    private let milliseconds: UInt64
    private let answerer: Locked<Answerer?> = Locked(nil)
    private let expired: Locked<Bool> = Locked(false)

    var hasPassed: Bool { expired.withLock { $0 } }

    /// Nil for a stream, and for a request without a valid timeout.
    init?(_ head: HTTPRequestHead) {
        guard head.query.fields(separator: "&").contains(where: { $0.hasPrefix("timeout=") }) else {
            return nil
        }
        let query = QueryParameters(head.query)
        guard !RequestInfo(method: head.method, path: head.path, query: query).isStream,
            let milliseconds: UInt64 = try? query.timeoutMilliseconds()
        else { return nil }
        self.milliseconds = milliseconds
    }

    /// Returns when `work` has ended. It must call `claim` before it uses the writer.
    func enforce(on writer: HTTPResponseWriter, _ work: @escaping @Sendable () async -> Void) async
    {
        await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await work() }
            tasks.addTask {
                do { try await Task.sleep(for: .milliseconds(self.milliseconds)) } catch { return }
                self.expired.withLock { $0 = true }
                if self.claim(as: .timer) { APIResponse(Self.error).send(to: writer) }
            }
            await tasks.next()
            tasks.cancelAll()
        }
    }

    /// Reserves the answer for the work. False if the client has been told of the timeout.
    func claim() -> Bool { claim(as: .work) }

    private func claim(as wanted: Answerer) -> Bool {
        answerer.withLock { answerer in
            answerer = answerer ?? wanted
            return answerer == wanted
        }
    }
}

extension RequestInfo {
    /// Whether the response lasts as long as the client wants.
    var isStream: Bool { verb == "watch" || subresource == "log" || connection != nil }
}
