import CEL
import Documents

/// An entry of `x-kubernetes-validations`.
final class ValidationRule: Sendable {
    struct Problem: Error {
        let message: String
    }

    typealias Compiled = Result<CELProgram, Problem>

    let json: JSON
    let hasOptionalOldSelf: Bool
    private let patterns: PatternPool
    private let compiledRule: Lazy<Compiled> = Lazy()
    private let compiledMessage: Lazy<Compiled> = Lazy()

    init(_ json: JSON, patterns: PatternPool) {
        self.patterns = patterns
        self.json = json
        hasOptionalOldSelf = json["optionalOldSelf"] == true
    }

    /// A field without surrounding white space; nil if nothing else is in it.
    func text(_ key: String) -> String? { Self.trimmed(json[key]?.stringValue ?? "") }

    static func trimmed(_ text: String) -> String? {
        var rest: Substring = text.drop { $0.isWhitespace }
        while rest.last?.isWhitespace == true { rest = rest.dropLast() }
        return rest.isEmpty ? nil : String(rest)
    }

    func program(for node: SchemaNode) -> Compiled {
        compiledRule.value { compile("rule", node, wanted: .bool) }
    }

    func messageProgram(for node: SchemaNode) -> Compiled? {
        guard json["messageExpression"] != nil else { return nil }
        return compiledMessage.value { compile("messageExpression", node, wanted: .string) }
    }

    private func compile(_ key: String, _ node: SchemaNode, wanted: CELType) -> Compiled {
        guard let type: CELType = node.celType else {
            return .failure(Problem(message: "rules need a schema that declares a type"))
        }
        var environment = CELEnvironment(variables: [
            "self": type, "oldSelf": hasOptionalOldSelf ? .optional(type) : type,
        ])
        environment.patterns = patterns
        do {
            let program: CELProgram = try environment.compile(json[key]?.stringValue ?? "")
            if program.resultType == wanted { return .success(program) }
            return .failure(Problem(message: "cel expression must evaluate to a \(wanted)"))
        } catch {
            return .failure(Problem(message: "compilation failed: \(error)"))
        }
    }
}
