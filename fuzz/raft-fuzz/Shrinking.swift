import Simulator

/// Shrinks a failing seed, a process for each try.
enum Shrinking {
    /// Returns settings with fewer faults and steps, under which the seed fails in the same way.
    static func run(_ failure: Campaign.Failure, _ settings: Worker.Settings) -> Worker.Settings {
        var smallest: Worker.Settings = settings
        var shrinker = Shrinker(steps: settings.steps, without: [])
        var tries: Int = 0
        shrinker.run { steps, without in
            guard let steering = settings.steering.leavingOut(without) else { return false }
            var smaller: Worker.Settings = settings
            (smaller.steps, smaller.steering) = (steps, steering)
            tries += 1
            ProgressLine.show("seed \(failure.seed) failed; shrinking it, try \(tries)")
            var campaign = Campaign(first: failure.seed, count: 1, minutes: nil, processes: 1)
            campaign.arguments = smaller.arguments
            _ = campaign.run()
            guard let again = campaign.failure, again.code == failure.code,
                again.isLostWrite == failure.isLostWrite
            else { return false }
            smallest = smaller
            return true
        }
        ProgressLine.clear()
        return smallest
    }
}
