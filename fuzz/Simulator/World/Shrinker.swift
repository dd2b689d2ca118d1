/// Finds what a failing seed can do without: faults and weather are left out one by one, and the
/// healing begins earlier, as long as the seed still fails in the same way.
///
/// What is left out changes all later draws, so what remains is small, not smallest.
public struct Shrinker {
    private static let stepsMin = 100

    public private(set) var steps: Int
    public private(set) var without: [String]

    private let names: [String]

    /// - Parameter names: what it tries to leave out, in this order; nil for all of `raft-fuzz`.
    public init(steps: Int, without: [String], names: [String]? = nil) {
        self.names = names ?? FaultKind.allCases.map(\.rawValue) + Scenario.weather
        self.steps = steps
        self.without = without
    }

    public mutating func run(fails: (_ steps: Int, _ without: [String]) -> Bool) {
        for name in names where !without.contains(name) {
            if fails(steps, without + [name]) { without.append(name) }
        }
        var less = steps / 2
        while less > Self.stepsMin, fails(less, without) {
            steps = less
            less /= 2
        }
    }
}
