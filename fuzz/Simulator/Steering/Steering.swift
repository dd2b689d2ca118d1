/// What a person has chosen for every seed. The seed draws the rest.
public struct Steering: Sendable {
    public struct Refusal: Error, CustomStringConvertible {
        public let description: String
    }

    static let replicasMax: Int = 7

    private(set) var scenario: NamedScenario?
    private(set) var only: [String] = []
    private(set) var without: [String] = []
    private(set) var replicas: Int?

    /// Leaves everything to the seed.
    public init() {}

    /// Refuses unknown names, and choices that contradict each other or could have no effect.
    public init(
        scenario: String? = nil, only: [String]? = nil, without: [String] = [], replicas: Int? = nil
    ) throws(Refusal) {
        if let scenario {
            try Self.check([scenario], of: "--scenario", in: NamedScenario.allCases.map(\.rawValue))
            self.scenario = NamedScenario(rawValue: scenario)
        }
        let faults: [String] = Catalog.faults.map(\.name)
        guard only != [] else { throw Refusal(description: "--only needs at least one fault") }
        (self.only, self.without, self.replicas) = (only ?? [], without, replicas)
        try Self.check(self.only, of: "--only", in: faults)
        try Self.check(without, of: "--without", in: faults + Catalog.features.map(\.name))
        if choosesFaults, let name = without.first(where: faults.contains) {
            throw Refusal(
                description: "--without \(name) cannot be combined with --only or --scenario, "
                    + "which name all the faults that happen")
        }
        if let replicas, !replicaRange.contains(replicas) {
            let reason: String = choosesFaults ? " for \(chosen.joined(separator: ", "))" : ""
            throw Refusal(
                description: "--replicas must be from \(replicaRange.lowerBound) to "
                    + "\(replicaRange.upperBound)\(reason)")
        }
    }

    private static func check(
        _ names: [String], of flag: String, in known: [String]
    ) throws(Refusal) {
        guard let name = names.first(where: { !known.contains($0) }) else { return }
        throw Refusal(
            description: "\(flag) does not take \(name.debugDescription). It takes "
                + "\(known.joined(separator: ", ")); --list explains them")
    }

    private var chosen: [String] { (scenario.map { [$0.rawValue] } ?? []) + only }

    /// Whether the faults are named, and not drawn.
    var choosesFaults: Bool { scenario != nil || !only.isEmpty }

    /// The faults that must strike in every seed.
    var faults: [FaultKind] {
        FaultKind.allCases.filter { $0 == scenario?.fault || only.contains($0.rawValue) }
    }

    /// How many replicas these faults need beyond the founders.
    var newcomers: Int {
        (faults.contains(where: \.needsLearner) ? 1 : 0) + (faults.contains(.removedJoiner) ? 1 : 0)
    }

    /// The numbers of founders with which all these faults can happen.
    var replicaRange: ClosedRange<Int> {
        let needsPeer: Bool = ["loss", "duplicates", "late"].contains(where: only.contains)
        let forConditions: Int = only.contains("hungDisk") ? 3 : needsPeer ? 2 : 1
        let least: Int = faults.reduce(forConditions) { max($0, $1.replicasMin) }
        return least...Self.replicasMax - newcomers
    }

    /// The flags of `raft-fuzz` that make these choices; none if all is left to the seed.
    public var arguments: [String] {
        var words: [String] = []
        if let scenario { words += ["--scenario", scenario.rawValue] }
        if !only.isEmpty { words += ["--only", only.joined(separator: ",")] }
        if let replicas { words += ["--replicas", "\(replicas)"] }
        if !without.isEmpty { words += ["--without", without.joined(separator: ",")] }
        return words
    }

    /// The same choices without these faults and features. Returns nil if one of them is absent
    /// already, or if no named fault would be left.
    public func leavingOut(_ names: [String]) -> Steering? {
        let kept: [String] = only.filter { !names.contains($0) }
        guard !names.contains(where: without.contains),
            let less = try? Steering(
                scenario: scenario?.rawValue, only: kept.isEmpty ? nil : kept,
                without: without + names.filter { !only.contains($0) }, replicas: replicas)
        else { return nil }
        return less.choosesFaults == choosesFaults ? less : nil
    }
}
