package import Basics
import Dispatch

/// Lets a log whose disk hangs hold up one thread, instead of every thread that logs.
///
/// A caller writes its own line, unless a write is under way. Then the line is kept, and written
/// afterwards by another thread.
package final class LogOutput: Sendable {
    private struct State: Sendable {
        var isWriting: Bool = false
        var kept: Bytes = []
        var droppedLines: Int = 0
        var isClosed: Bool = false
    }

    private static let keptBytesMax: Int = 1 << 20

    private let queue: DispatchQueue = DispatchQueue(label: "log")
    private let state: Locked<State> = Locked(State())
    /// Entered for as long as `isWriting` holds.
    private let writing: DispatchGroup = DispatchGroup()
    private let write: @Sendable (Bytes) -> Void
    private let noteLoss: @Sendable (_ lines: Int) -> Void

    /// Both functions are called one at a time, and may block.
    package init(
        write: @escaping @Sendable (Bytes) -> Void,
        noteLoss: @escaping @Sendable (_ lines: Int) -> Void
    ) {
        (self.write, self.noteLoss) = (write, noteLoss)
    }

    /// Waits for no other caller. A line is dropped only if a mebibyte is already kept.
    package func append(_ line: Bytes) {
        let isOwn: Bool = state.withLock { state in
            guard !state.isClosed else { return false }
            guard exchange(&state.isWriting, with: true) else {
                writing.enter()
                return true
            }
            if state.kept.count < Self.keptBytesMax {
                state.kept += line
            } else {
                state.droppedLines += 1
            }
            return false
        }
        guard isOwn else { return }
        write(line)
        passOn()
    }

    /// Waits until the lines so far are written, and drops all later ones.
    package func close() {
        state.withLock { $0.isClosed = true }
        writing.wait()
    }

    private func passOn() {
        let left: State = state.withLock { state in
            let next = State(isWriting: !state.kept.isEmpty, isClosed: state.isClosed)
            return exchange(&state, with: next)
        }
        guard !left.kept.isEmpty else { return writing.leave() }
        queue.async {
            self.write(left.kept)
            if left.droppedLines > 0 { self.noteLoss(left.droppedLines) }
            self.passOn()
        }
    }
}
