import Basics
import CEL
import Documents
import Kinds

/// Compiled device selectors by their text, so that pods and attempts share them.
final class SelectorCache: Sendable {
    private static let listsMax: Int = 256
    private static let bytesMax: Int = 1 << 20

    private struct State: Sendable {
        var known: [[JSON]: DeviceSelectors] = [:]
        var bytes: Int = 0
    }

    private let state: Locked<State> = Locked(State())

    /// The length of the expressions.
    static func bytes(of selectors: [JSON]) -> Int {
        selectors.reduce(0) { $0 + ($1.path("cel", "expression")?.stringValue?.utf8.count ?? 0) }
    }

    func compile(_ selectors: [JSON]) throws(CELCompileError) -> DeviceSelectors {
        if let known = state.withLock({ $0.known[selectors] }) { return known }
        let compiled = try DeviceSelectors(selectors)
        state.withLock {
            if $0.known.count >= Self.listsMax || $0.bytes >= Self.bytesMax { $0 = State() }
            $0.known[selectors] = compiled
            $0.bytes += Self.bytes(of: selectors)
        }
        return compiled
    }
}
