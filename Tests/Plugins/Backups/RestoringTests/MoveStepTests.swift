import Basics
import Restoring
import Testing

/// Runs `MoveStep` against a model of the store, the servers and one pod that keeps writing.
@Suite struct MoveStepTests {
    private struct Runner {
        let id: Int
        var step: MoveStep?
        /// The volume that the move is for.
        var source: Int = 0
        /// The pod that it will stop.
        var listed: Int?
        var remembersPod: Bool = false
    }

    private struct World {
        var random: SeededRandom
        let isBare: Bool
        /// Planted faults leave a step out.
        let skipped: MoveStep?
        /// How many writes each volume has. A move's copy has the move's ID.
        var volumes: [Int: Int] = [0: 0]
        var claim: Int = 0
        var holders: [Int: Int] = [:]
        /// By move: whether the record has the pod.
        var records: [Int: Bool] = [:]
        var pod: (uid: Int, volume: Int?)? = (0, 0)
        var commitsUnderWay: [Runner] = []
        var runners: [Runner] = []
        var lastID: Int = 0
        var writes: Int = 0
        var hasLostWrites: Bool = false

        var isWell: Bool { !hasLostWrites && pod?.volume == claim && records.isEmpty }

        mutating func run() {
            for _ in 0..<150 { tick(hasFaults: true) }
            while !runners.isEmpty || !records.isEmpty || !commitsUnderWay.isEmpty {
                tick(hasFaults: false)
            }
            runPod()
        }

        private mutating func tick(hasFaults: Bool) {
            if random.chance(1, in: 2) { runPod() }
            if random.chance(1, in: 5), let late = commitsUnderWay.popLast() { _ = commit(late) }
            if hasFaults, records.isEmpty, runners.isEmpty {
                lastID += 1
                runners.append(Runner(id: lastID, step: .first, source: claim))
            }
            // A server also takes over from a command that is only slow.
            if let (id, hasPod) = records.first, runners.isEmpty || random.chance(1, in: 15) {
                runners.append(Runner(id: id, step: .takeover, remembersPod: hasPod))
            }
            guard !runners.isEmpty else { return }
            var runner = runners.remove(at: random.below(runners.count))
            guard let step = runner.step else { return }
            let fails = hasFaults && random.chance(1, in: 12)
            var succeeded = !fails
            if fails, step == .commit {
                commitsUnderWay.append(runner)
            } else if step != skipped, !fails || random.chance(1, in: 2) {
                succeeded = perform(step, &runner) && !fails
            }
            runner.step = step.next(succeeded: succeeded)
            let isKilled = hasFaults && random.chance(1, in: 12)
            if !isKilled { runners.append(runner) }
        }

        private mutating func perform(_ step: MoveStep, _ runner: inout Runner) -> Bool {
            let id = runner.id
            switch step {
            case .copy, .copyRest: volumes[id] = volumes[runner.source]
            case .announce: break
            case .hold: holders[runner.source] = id
            case .remember: (runner.listed, runner.remembersPod) = (pod?.uid, isBare)
            case .stop: if pod?.uid == runner.listed { pod = nil }
            case .commit: return commit(runner)
            case .lift: holders = holders.filter { $0.value != id }
            case .restart: if runner.remembersPod { createPod() }
            case .forget: records[id] = nil
            }
            if [.announce, .hold, .remember, .stop].contains(step) {
                // A renewal, after which a server's guarded removal fails.
                records[id] = runner.remembersPod
                for index in runners.indices where runners[index].step != .lift {
                    runners[index].step = nil
                }
                for index in runners.indices { runners[index].remembersPod = runner.remembersPod }
            }
            return true
        }

        private mutating func commit(_ runner: Runner) -> Bool {
            guard claim == runner.source, holders[claim] == runner.id else { return false }
            claim = runner.id
            return true
        }

        private mutating func createPod() {
            lastID += 1
            pod = pod ?? (lastID, nil)
        }

        private mutating func runPod() {
            if !isBare { createPod() }
            if pod?.volume == nil, holders[claim] == nil { pod?.volume = claim }
            guard let volume = pod?.volume else { return }
            if volume != claim || volumes[volume] != writes { hasLostWrites = true }
            writes += 1
            volumes[volume] = writes
        }
    }

    private func world(_ seed: UInt64, skipping step: MoveStep? = nil) -> World {
        var world = World(random: SeededRandom(seed: seed), isBare: seed % 2 == 0, skipped: step)
        world.run()
        return world
    }

    @Test func `Killed or failing anywhere, the pod runs again on a copy with all its writes`() {
        var moved = 0
        for seed in UInt64(1)...500 {
            let end = world(seed)
            #expect(end.isWell, "seed \(seed)")
            if end.claim != 0 { moved += 1 }
        }
        #expect(moved > 250)
    }

    @Test(arguments: [MoveStep.remember, .stop, .copyRest, .lift, .restart])
    func `The model notices a step that is left out`(step: MoveStep) {
        #expect((UInt64(1)...100).contains { !world($0, skipping: step).isWell })
    }
}
