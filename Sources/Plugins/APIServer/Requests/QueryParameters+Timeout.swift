import Basics
import Objects

extension QueryParameters {
    private static let millisecondsPerUnit: [Substring: Double] = [
        "ns": 1e-6, "us": 1e-3, "\u{b5}s": 1e-3, "\u{3bc}s": 1e-3, "ms": 1, "s": 1000, "m": 60_000,
        "h": 3_600_000,
    ]

    /// The parameter `timeout`, rounded up; nil if it is absent or not positive. Throws 400 unless
    /// it is a duration in Go's notation, such as `1m30s`.
    func timeoutMilliseconds() throws(APIError) -> UInt64? {
        guard let text: String = self["timeout"] else { return nil }
        var rest: Substring = text.first == "-" || text.first == "+" ? text.dropFirst() : text[...]
        if rest == "0" { return nil }
        var total: Double = 0
        repeat {
            let digits: Substring = rest.prefix { "0123456789.".contains($0) }
            let unit: Substring = rest[digits.endIndex...].prefix { $0.isLetter }
            guard let number = Double(digits), let factor: Double = Self.millisecondsPerUnit[unit]
            else {
                throw .badRequest(
                    "invalid timeout specified in the request URL: \"\(text)\" is not a duration")
            }
            total += number * factor
            rest = rest[unit.endIndex...]
        } while !rest.isEmpty
        return text.first == "-" || total == 0 ? nil : UInt64(min(total, 1e12).rounded(.up))
    }
}
