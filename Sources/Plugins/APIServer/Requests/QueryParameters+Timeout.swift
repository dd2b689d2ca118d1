import Objects

extension QueryParameters {
    /// Throws 400 unless `timeout` is absent or a duration in Go's notation, such as `1m30s`.
    func checkTimeout() throws(APIError) {
        guard let text: String = self["timeout"] else { return }
        var rest: Substring = text.first == "-" || text.first == "+" ? text.dropFirst() : text[...]
        if rest == "0" { return }
        repeat {
            let number: Substring = rest.prefix { "0123456789.".contains($0) }
            let unit: Substring = rest[number.endIndex...].prefix { $0.isLetter }
            guard Double(number) != nil,
                ["ns", "us", "\u{b5}s", "\u{3bc}s", "ms", "s", "m", "h"].contains(unit)
            else {
                throw .badRequest(
                    "invalid timeout specified in the request URL: \"\(text)\" is not a duration")
            }
            rest = rest[unit.endIndex...]
        } while !rest.isEmpty
    }
}
