extension StringProtocol {
    /// Whether a version such as `v1.7.24~ds1` or `5.10.0-8-amd64` is this release or a later one.
    package func isRelease(atLeast least: [Int]) -> Bool {
        let numbers: [Int] = drop { $0 == "v" }.split(separator: ".").prefix(3)
            .map { Int($0.prefix(while: \.isNumber)) ?? 0 }
        return !numbers.lexicographicallyPrecedes(least)
    }
}
