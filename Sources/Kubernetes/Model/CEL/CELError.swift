/// A failed evaluation.
public struct CELError: Error, Sendable, Equatable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }

    public static let costLimit: CELError = CELError(
        "operation cancelled: actual cost limit exceeded")
    public static let noOverload: CELError = CELError("no such overload")
    static let overflow: CELError = CELError("integer overflow")
}

/// A syntax or type error at an offset in code points.
struct SourceIssue: Error {
    let message: String
    let offset: Int
}

/// The syntax or type errors of an expression, each with its line and a caret.
public struct CELCompileError: Error, Sendable, CustomStringConvertible {
    public let description: String

    init(source: String, issues: [SourceIssue]) {
        let scalars: [Unicode.Scalar] = Array(source.unicodeScalars)
        var lines: [String] = []
        for issue in issues.prefix(20).sorted(by: { $0.offset < $1.offset }) {
            // Each issue repeats its line, which may be the whole expression.
            if lines.reduce(0, { $0 + $1.utf8.count }) > 4096 { break }
            let before: ArraySlice<Unicode.Scalar> = scalars.prefix(issue.offset)
            let start: Int = (before.lastIndex(of: "\n") ?? -1) + 1
            let line: Int = before.count(where: { $0 == "\n" }) + 1
            let column: Int = before.count - start
            lines.append("ERROR: <input>:\(line):\(column + 1): \(issue.message)")
            let excerpt: ArraySlice<Unicode.Scalar> = scalars[start...].prefix { $0 != "\n" }
            if excerpt.count > 16_384 { continue }
            lines.append(" | " + String(scalars: excerpt))
            lines.append(" | " + String(repeating: ".", count: column) + "^")
        }
        description = lines.joined(separator: "\n")
    }
}
