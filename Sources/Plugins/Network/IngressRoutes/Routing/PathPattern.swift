import Basics
import RE2

/// A path as ingress-nginx reads it on a host with regular expressions: anchored at its start
/// only, and without regard to case.
package final class PathPattern: Sendable {
    private static let operators: Bytes = Bytes(#"\+*?()|[]{}^$"#.utf8)
    private static let anyByte: UInt8 = UInt8(ascii: ".")

    /// Starts every match. In lower case, and a dot stands for any byte.
    private let start: Bytes
    /// Nil if `start` is the whole pattern, or if there is a problem.
    private let expression: RegularExpression?
    /// Why it cannot be evaluated. It then matches whatever it might have matched.
    let problem: String?
    /// What it cost to compile. Zero for plain text.
    let size: Int

    init(_ text: String) {
        guard Self.needsCompiling(text) else {
            (start, expression, problem, size) = (text.utf8.map(\.lowered), nil, nil, 0)
            return
        }
        start = Bytes(literalPrefix(ofPattern: text).utf8)
        let (compiled, failure, instructions) = Self.compile(text)
        (expression, problem, size) = (compiled, failure, 32 + text.utf8.count + instructions)
    }

    static func needsCompiling(_ text: String) -> Bool {
        text.utf8.contains { $0 >= 0x80 || operators.contains($0) }
    }

    private static func compile(_ text: String) -> (RegularExpression?, String?, instructions: Int)
    {
        // Three bytes name a table of several kilobytes.
        if text.contains("\\p") || text.contains("\\P") {
            return (nil, "uses a Unicode class, which is not supported", 0)
        }
        let limit: Int = IngressLimits.patternInstructions
        let tooLarge: String = "compiles to more than \(limit) instructions"
        if repeatsTooMuch(text) { return (nil, tooLarge, limit) }
        do {
            let compiled = try RegularExpression(
                "(?is)^" + text, memoryBytes: IngressLimits.patternMemoryBytes)
            if compiled.instructions <= limit { return (compiled, nil, compiled.instructions) }
        } catch {
            guard error.isTooLarge else { return (nil, "is not valid RE2: \(error)", 0) }
        }
        return (nil, tooLarge, limit)
    }

    /// Whether the counts in `{n}` and `{n,m}` add up to far more instructions than are allowed.
    /// RE2 writes each repetition out before its limit on memory applies, which can take 15 MB.
    static func repeatsTooMuch(_ text: String) -> Bool {
        var rest: ArraySlice<UInt8> = Bytes(text.utf8)[...]
        var total: Int = 0
        while let byte: UInt8 = rest.popFirst() {
            if byte == UInt8(ascii: "\\") {
                // The braces of `\x{...}` hold a character's code.
                if rest.popFirst() == UInt8(ascii: "x"), rest.first == UInt8(ascii: "{") {
                    rest = rest.dropFirst()
                }
            } else if byte == UInt8(ascii: "{") {
                let inner: ArraySlice<UInt8> = rest.prefix(10).prefix { $0 != UInt8(ascii: "}") }
                let counts: [UInt16] = inner.split(separator: UInt8(ascii: ",")).compactMap {
                    UInt16(String(decoding: $0, as: UTF8.self))
                }
                // RE2 refuses a count over 1000 by itself.
                total += min(Int(counts.max() ?? 0), 1_000)
            }
        }
        return total > 2 * IngressLimits.patternInstructions
    }

    var isPlainText: Bool { size == 0 }
    var startText: String { start.isEmpty ? "/" : String(decoding: start, as: UTF8.self) }

    /// Takes the work from `steps`. The result means nothing once they are negative.
    ///
    /// In nginx, `$` also matches before a final line feed. `isBroad` asks for that, so that a
    /// restriction covers all that it covers there.
    func matches(_ path: Bytes, isBroad: @autoclosure () -> Bool, steps: inout Int) -> Bool {
        guard path.count >= start.count else { return false }
        for index in start.indices {
            steps -= 1
            if start[index] != path[index].lowered, start[index] != Self.anyByte { return false }
        }
        guard let expression else { return true }
        for end in path.count - (path.last == .lineFeed && isBroad() ? 1 : 0)...path.count {
            let text = String(decoding: path[..<end], as: UTF8.self)
            steps -= expression.instructions * text.utf8.count
            if steps < 0 || expression.matches(text) { return true }
        }
        return false
    }

    /// The match and its first nine groups, for a path that matches.
    func groups(in path: String) -> [Range<Int>?]? {
        guard let expression else { return [0..<min(start.count, path.utf8.count)] }
        return expression.firstMatch(in: path, groupsMax: 9)
    }
}
