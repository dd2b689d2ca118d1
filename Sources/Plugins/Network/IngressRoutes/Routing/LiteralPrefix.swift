/// Lower-case text that starts every path which a Perl-style pattern can match. It errs on the
/// short side, because the pattern is one that RE2 could not parse.
func literalPrefix(ofPattern pattern: String) -> String {
    var depth: Int = 0
    var isDepthKnown: Bool = true
    for scalar in pattern.unicodeScalars {
        switch scalar {
        case "(": depth += 1
        case ")": depth -= 1
        case "\\", "[", "#": isDepthKnown = false
        case "|" where depth <= 0 || !isDepthKnown: return ""
        default: break
        }
    }
    let literal: Substring = pattern.prefix {
        $0.isASCII && ($0.isLetter || $0.isNumber || "/-_~".contains($0))
    }
    let next: Unicode.Scalar? = pattern[literal.endIndex...].unicodeScalars.first
    let isLastOptional: Bool = next == "?" || next == "*" || next == "{"
    return literal.dropLast(isLastOptional ? 1 : 0).lowercased()
}
