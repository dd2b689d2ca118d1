import Basics
import HTTP
import NIOCore
import Objects
import Synchronization

/// Answers a request with 504 once its `timeout` has passed, and cancels its work.
///
/// The work keeps its seat until it has really ended, so short timeouts do not evade fairness.
final class RequestDeadline: Sendable {
    private enum Answerer { case work, timer }

    private struct State: Sendable {
        var answerer: Answerer?
        var timer: Scheduled<Void>?
        var hasPassed: Bool = false
        var hasEnded: Bool = false
    }

    static let error: APIError = .timeout("the request did not complete within its timeout")

    private let milliseconds: UInt64
    private let state: Mutex<State> = Mutex(State())

    var hasPassed: Bool { state.withLock { $0.hasPassed } }

    init(milliseconds: UInt64) { self.milliseconds = milliseconds }

    /// Starts the timer, unless the request has ended. The work must `claim` before it answers.
    func enforce(on stream: any HTTPServerStream, cancel: @escaping @Sendable () -> Void) {
        state.withLock { state in
            guard !state.hasEnded else { return }
            state.timer = stream.eventLoop.scheduleTask(in: .milliseconds(Int64(milliseconds))) {
                self.state.withLock { $0.hasPassed = true }
                let response = APIResponse(Self.error)
                if self.claim(as: .timer) {
                    response.send(on: stream, headers: response.allHeaders)
                }
                cancel()
            }
        }
    }

    func end() {
        let timer: Scheduled<Void>? = state.withLock {
            $0.hasEnded = true
            return $0.timer.take()
        }
        timer?.cancel()
    }

    /// Reserves the answer for the work. False if the client has been told of the timeout.
    func claim() -> Bool { claim(as: .work) }

    private func claim(as wanted: Answerer) -> Bool {
        state.withLock {
            $0.answerer = $0.answerer ?? wanted
            return $0.answerer == wanted
        }
    }
}

extension RequestInfo {
    /// Whether the response lasts as long as the client wants.
    var isStream: Bool { verb == "watch" || subresource == "log" || connection != nil }
}
