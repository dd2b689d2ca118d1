import ClusterSimulator
import Host

/// Many seeds in worker processes, and one verdict.
struct Campaign: Sendable {
    struct Failure: Sendable {
        let seed: UInt64
        let text: String

        /// The kind and the rule, without the particulars.
        var cause: [Substring] { Array(text.split(separator: ":").prefix(code == 127 ? 1 : 2)) }
        /// As those of `raft-fuzz`.
        var code: Int32 {
            text.hasPrefix("correctness") ? 129 : text.hasPrefix("liveness") ? 128 : 127
        }
    }

    struct Result: Sendable {
        var outcomes: [UInt64: Outcome] = [:]
        /// By seed.
        var failures: [Failure] = []
    }

    private static let seedsPerProcess: UInt64 = 20

    var steps: Int
    var without: [String]
    /// Further arguments for every worker.
    let settings: [String]

    private var arguments: [String] {
        ["--steps", "\(steps)"]
            + (without.isEmpty ? [] : ["--without", without.joined(separator: ",")])
            + settings
    }

    func command(seed: UInt64) -> String {
        (["cluster-fuzz", "--seed", "\(seed)", "--trace"] + arguments).joined(separator: " ")
    }

    /// Unless it keeps going, it starts no more workers after a failure.
    func run(_ seeds: Range<UInt64>, processes: Int, keepsGoing: Bool) async -> Result {
        var result = Result()
        let share: UInt64 = max(1, (seeds.upperBound - seeds.lowerBound) / UInt64(processes))
        await withTaskGroup(of: Result.self) { group in
            var (next, running) = (seeds.lowerBound, 0)
            while true {
                while running < processes, next < seeds.upperBound,
                    keepsGoing || result.failures.isEmpty
                {
                    let part =
                        next..<next + min(Self.seedsPerProcess, share, seeds.upperBound - next)
                    group.addTask { await runWorker(part, keepsGoing: keepsGoing) }
                    (next, running) = (part.upperBound, running + 1)
                }
                guard let part: Result = await group.next() else { return }
                running -= 1
                result.outcomes.merge(part.outcomes) { $1 }
                result.failures += part.failures
            }
        }
        result.failures.sort { $0.seed < $1.seed }
        return result
    }

    private func runWorker(_ seeds: Range<UInt64>, keepsGoing: Bool) async -> Result {
        let words: [String] =
            ["--worker", "--first-seed", "\(seeds.lowerBound)", "--seeds", "\(seeds.count)"]
            + arguments + (keepsGoing ? ["--keep-going"] : [])
        let ended: HostProgram.Result? = try? await HostProgram.run(
            "/proc/self/exe", words, within: .seconds(30 * 24 * 3_600))
        var result = Result()
        var next: UInt64 = seeds.lowerBound
        for line in (ended?.output ?? []).split(separator: 0x0a).map({
            String(decoding: $0, as: UTF8.self)
        }) {
            guard line.hasPrefix(Worker.resultPrefix) else {
                if settings.contains("--trace") { Worker.say(line) }
                continue
            }
            let text: Substring = line.split(separator: " ", maxSplits: 2).last ?? ""
            result.outcomes[next] = Outcome(line: text)
            if result.outcomes[next] == nil {
                result.failures.append(Failure(seed: next, text: String(text)))
            }
            next += 1
        }
        guard ended?.status != 0, seeds.contains(next) else { return result }
        let cause: Substring = ended?.errorText.split(separator: "\n").first ?? ""
        result.failures.append(
            Failure(seed: next, text: "crash: status \(ended?.status ?? -1) \(cause)"))
        return result
    }

    /// Ends the seed earlier and leaves faults and actions out one by one, as long as it still
    /// breaks the same rule. What remains is small, not smallest.
    func shrunk(_ failure: Failure) async -> Campaign {
        func fails(_ campaign: Campaign) async -> Bool {
            await campaign.runWorker(failure.seed..<failure.seed + 1, keepsGoing: false)
                .failures.first?.cause == failure.cause
        }
        var best: Campaign = self
        var cut: Int = steps / 2
        while cut > 0 {
            var shorter: Campaign = best
            shorter.steps -= cut
            if shorter.steps >= 0, await fails(shorter) { best = shorter } else { cut /= 2 }
        }
        for name in ClusterFuzz.names where !without.contains(name) {
            var fewer: Campaign = best
            fewer.without.append(name)
            if await fails(fewer) { best = fewer }
        }
        return best
    }
}

extension Campaign.Result {
    /// Prints the figures. The last line is the verdict, whose exit code is returned.
    func report(_ seeds: Range<UInt64>, needsCoverage: Bool) -> Int32 {
        var sum = Outcome()
        for (_, outcome) in outcomes.sorted(by: { $0.key < $1.key }) { sum.add(outcome) }
        func total(_ name: String) -> UInt64 { sum.counts[name] ?? 0 }
        for line in sum.table { Worker.say(line) }
        Worker.say(
            "\(total("writes")) writes, \(total("starts")) container starts, "
                + "\(total("packets")) packets; "
                + "\(total("seconds")) simulated s in \(total("cpu") / 1_000) ms of CPU, "
                + "\(total("seconds") * 1_000_000 / max(1, total("cpu"))) simulated s per second")
        for failure in failures.reversed() {
            Worker.say("seed \(failure.seed) broke \(failure.text)")
        }
        if let first = failures.first { return first.code }
        let start: String = "\(outcomes.count) seeds from \(seeds.lowerBound)"
        if needsCoverage, !sum.missing.isEmpty {
            Worker.say(
                "\(start) are good, but prove too little: \(sum.missing.joined(separator: ", "))")
            return 1
        }
        let hash = String(sum.hash, radix: 16, uppercase: true)
        Worker.say("\(start): ok, \(total("commits")) commits, trace hash \(hash)")
        return 0
    }
}
