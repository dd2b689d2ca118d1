import Basics
public import RE2

/// Compiles the regular expressions of one object, each once, within one budget.
///
/// A pattern of ten bytes, such as `\pL{200}`, can take megabytes and a tenth of a second.
public final class PatternPool: Sendable {
    public struct Refusal: Error, CustomStringConvertible {
        public let description: String
    }

    private struct State: Sendable {
        var known: [Bytes: Result<RegularExpression, Refusal>] = [:]
        var instructions: Int = 0
    }

    /// For the patterns of one CustomResourceDefinition, policy or webhook configuration.
    public static let definitionInstructionsMax: Int = 5_000_000
    /// About where RE2 gives up on a pattern.
    private static let oversizedInstructions: Int = 700_000

    private let instructionsMax: Int
    private let state: Locked<State> = Locked(State())

    /// The default suits an object that has passed validation.
    public init(instructionsMax: Int = .max) { self.instructionsMax = instructionsMax }

    /// The size of all that was compiled, including what failed for its size.
    var instructions: Int { state.withLock { $0.instructions } }

    /// Once the budget is spent, new patterns are refused without being compiled.
    public func compile(_ pattern: String) throws(Refusal) -> RegularExpression {
        let result: Result<RegularExpression, Refusal> = state.withLock { state in
            let key = Bytes(pattern.utf8)
            if let known = state.known[key] { return known }
            let made: Result<RegularExpression, Refusal> = make(pattern, &state.instructions)
            state.known[key] = made
            return made
        }
        return try result.get()
    }

    private func make(
        _ pattern: String, _ instructions: inout Int
    ) -> Result<RegularExpression, Refusal> {
        if instructions <= instructionsMax {
            do {
                let compiled = try RegularExpression(pattern)
                instructions += compiled.instructions
                if instructions <= instructionsMax { return .success(compiled) }
            } catch {
                if error.isTooLarge { instructions += Self.oversizedInstructions }
                return .failure(Refusal(description: error.description))
            }
        }
        return .failure(
            Refusal(
                description: "the regular expressions of this object compile to more than "
                    + "\(instructionsMax) instructions"))
    }
}
