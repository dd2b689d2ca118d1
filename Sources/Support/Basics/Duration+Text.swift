extension Duration {
    private static let unitNanoseconds: [Substring: UInt128] = [
        "ns": 1, "us": 1_000, "\u{b5}s": 1_000, "\u{3bc}s": 1_000, "ms": 1_000_000,
        "s": 1_000_000_000, "m": 60_000_000_000, "h": 3_600_000_000_000,
    ]

    /// Reads a duration as Go writes it, such as `0`, `-1.5s` or `1h30m`. Nil for other text, and
    /// beyond Go's 64 bits of nanoseconds (292 years). Fractions of a nanosecond are dropped.
    ///
    /// - Parameters:
    ///   - allowsDays: for Martlet's own flags: `d` is a unit, and the limit is 96 bits.
    ///   - otherUnit: the nanoseconds of a unit that Go does not know, up to a year.
    public init?(
        parsing text: some StringProtocol, allowsDays: Bool = false,
        otherUnit: (Substring) -> UInt128? = { _ in nil }
    ) {
        var rest = Substring(text)
        let isNegative: Bool = rest.first == "-"
        if isNegative || rest.first == "+" { rest.removeFirst() }
        guard !rest.isEmpty else { return nil }
        if rest == "0" { rest = "" }
        let limit: UInt128 = allowsDays ? 1 << 96 : UInt128(Int64.max) + (isNegative ? 1 : 0)
        var total: UInt128 = 0
        while !rest.isEmpty {
            let whole: Substring = Self.take(from: &rest, while: Self.isDigit)
            var fraction: Substring = ""
            if rest.first == "." {
                rest.removeFirst()
                fraction = Self.take(from: &rest, while: Self.isDigit).prefix(20)
            }
            let name: Substring = Self.take(from: &rest) { !Self.isDigit($0) && $0 != "." }
            let day: UInt128? = allowsDays && name == "d" ? 86_400_000_000_000 : nil
            guard let unit = Self.unitNanoseconds[name] ?? day ?? otherUnit(name),
                !whole.isEmpty || !fraction.isEmpty, let count = UInt64("0" + whole),
                let part = UInt128("0" + fraction)
            else { return nil }
            total += UInt128(count) * unit + fraction.reduce(part * unit) { sum, _ in sum / 10 }
            guard total <= limit else { return nil }
        }
        self.init(attoseconds: Int128(total) * (isNegative ? -1_000_000_000 : 1_000_000_000))
    }

    /// Rounded towards zero, and clamped to 64 bits.
    public var wholeNanoseconds: Int64 { Int64(clamping: attoseconds / 1_000_000_000) }
    /// Rounded towards zero, and clamped to 64 bits.
    public var wholeMilliseconds: Int64 { Int64(clamping: attoseconds / 1_000_000_000_000_000) }
    /// Rounded towards zero, and clamped to 64 bits.
    public var wholeSeconds: Int64 { Int64(clamping: attoseconds / 1_000_000_000_000_000_000) }

    private static func isDigit(_ character: Character) -> Bool {
        character.isASCII && character.isNumber
    }

    private static func take(
        from text: inout Substring, while matches: (Character) -> Bool
    ) -> Substring {
        let taken: Substring = text.prefix(while: matches)
        text = text[taken.endIndex...]
        return taken
    }
}
