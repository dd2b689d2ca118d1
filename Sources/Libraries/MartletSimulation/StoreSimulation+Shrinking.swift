import Simulator

extension StoreSimulation {
    /// The runs that are spent on looking for one fault that is enough, for each of two groups.
    private static let loneFaultRunsMax: Int = 150

    /// Settings with fewer faults and less time under which the simulation still fails.
    ///
    /// Whatever is left out changes the timing, so a rare failure keeps faults that it does not
    /// need. Each of those is then tried alone, on other seeds.
    func shrunk(among others: ClosedRange<UInt64>, fails: (Self) -> Bool) -> Self {
        var start: Self = self
        for names in [[], faults.filter { ClientFault(rawValue: $0) != nil }, faults] {
            start.faults = names
            if names == faults || fails(start) { break }
        }
        let smaller: Self = start.withoutNeedlessFaults(fails)
        guard smaller.faults.count > 1 else { return smaller }
        // The processes' own faults come first, because they are behind most failures.
        for ofClients in [true, false] {
            let suspects: [String] = smaller.faults.filter {
                (ClientFault(rawValue: $0) != nil) == ofClients
            }
            for seed in others.prefix(Self.loneFaultRunsMax / max(1, suspects.count)) {
                for fault in suspects {
                    var lone: Self = self
                    (lone.seeds, lone.faults) = (seed...seed, [fault])
                    if fails(lone) { return lone.withoutNeedlessFaults(fails) }
                }
            }
        }
        return smaller
    }

    private func withoutNeedlessFaults(_ fails: (Self) -> Bool) -> Self {
        var smallest: Self = self
        var shrinker = Shrinker(steps: faultMilliseconds, without: [], names: faults.reversed())
        shrinker.run { milliseconds, without in
            var smaller: Self = self
            smaller.faultTime = .milliseconds(milliseconds)
            smaller.faults.removeAll(where: without.contains)
            guard fails(smaller) else { return false }
            smallest = smaller
            return true
        }
        return smallest
    }
}
