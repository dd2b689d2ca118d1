import Basics
import Dispatch

/// One breadth-first walk with one set of reductions.
final class SearchPass {
    /// The states that one task expands, and the tasks between two looks at the limits.
    private static let taskSize: Int = 512
    private static let tasksMax: Int = 64

    /// A quorum that is isolated in one of a level's states.
    private struct Quorum {
        var position: Int
        var cluster: SearchCluster
    }

    private(set) var moves: SearchMoves
    let shards: [Locked<SearchShard>]
    private(set) var start: SearchCluster = SearchCluster()
    /// All states that fewer steps reach have been expanded.
    private(set) var depth: Int = 0
    private(set) var reached: Milestones = []
    /// The path ends with these steps from the state of this number.
    private var end: (state: UInt32, steps: [SearchStep]) = (0, [])
    /// Set if only some members are connected during those steps.
    private(set) var isolation: (group: Int, steps: Int)?
    /// By state, level after level.
    private var origins: [SearchOrigin] = []
    private var electingQuorums: Numbering<SearchCluster> = Numbering()
    private var proof: StaleMessageProof = StaleMessageProof()

    init(_ bounds: SearchBounds, _ options: SearchOptions) {
        moves = SearchMoves(bounds, options)
        shards = (0..<SearchShard.count).map { _ in
            Locked(SearchShard(subsumes: options.reductions.contains(.subsumption)))
        }
    }

    var stateCount: Int {
        shards.reduce(0) { sum, shard in sum + shard.withLock { $0.stateCount } }
    }

    /// Whether the bound on states is used up. Within wide bounds, the members' states and the next
    /// level outweigh the kept states, so they get about 300 bytes for each allowed state.
    var isFull: Bool {
        let arrivals: Int = shards.reduce(0) { $0 + $1.withLock { $0.arrivalCount } }
        let bytes: Int = 1_500 * moves.members.count + 64 * moves.known.count + 128 * arrivals
        let limit: Int = moves.bounds[.states]
        return stateCount > limit || bytes > 300 * max(limit, 1_000_000)
    }

    /// Whether the walk got beyond the election of the first leader.
    var hasStarted: Bool { !origins.isEmpty }

    /// The steps from `start` to the violation or, without one, to the state that was found last.
    var path: [SearchStep] {
        var chain: [SearchOrigin] = []
        while case let state = chain.last?.parent ?? end.state, state != 0 {
            chain.append(origins[Int(state)])
        }
        // Where a state was renamed, so are all the steps that led to it.
        return chain.reversed().reduce([SearchStep]()) { steps, origin in
            (steps + [origin.step]).map { step in
                SearchStep(
                    slot: moves.mirrors[origin.mirror][step.slot],
                    input: moves.image(ofInput: step.input, origin.mirror))
            }
        } + end.steps
    }

    /// Returns once every state has been visited.
    func run(goesOn: () -> Bool) throws(SearchStop) {
        try begin()
        while true {
            var level = SearchShard.Level()
            for shard in shards { shard.withLock { $0.close(into: &level) } }
            try proof.extend(to: moves)
            guard !level.states.isEmpty else { return }
            guard origins.count + level.states.count < UInt32.max else { throw .unfinished }
            if hasStarted { depth += 1 }
            let first: Int = origins.count
            origins += level.states.lazy.map(\.origin)
            end.state = UInt32(origins.count - 1)
            let size: Int = Self.taskSize * Self.tasksMax
            for part in level.firstVisits.indices.pieces(of: size) {
                guard !isFull, goesOn() else { throw .unfinished }
                try checkQuorums(part, of: level, first: first)
            }
            for part in level.states.indices.pieces(of: size) {
                guard !isFull, goesOn() else { throw .unfinished }
                try expand(part, of: level, first: first)
            }
        }
    }

    private func begin() throws(SearchStop) {
        let bounds: SearchBounds = moves.bounds
        start.history = moves.number(SearchHistory(bounds.membership))
        for slot in 0..<bounds.members {
            start[slot] = moves.number(
                SearchMember(id: UInt64(slot) + 1, bounds.membership, window: bounds[.window]))
        }
        var elected: SearchCluster = start
        moves.journal = []
        defer { moves.journal = nil }
        do throws(SearchStop) { _ = try moves.campaign(0, in: &elected) } catch {
            end.steps = moves.journal ?? []
            throw error
        }
        start = elected
        for slot in 0..<bounds.members { try moves.admit(moves.mirrors.map { elected[$0[slot]] }) }
        let state = SearchState(
            cluster: start, context: SearchContext(SearchNetwork(), SearchBudget(bounds), .anybody),
            origin: SearchOrigin(parent: 0, SearchStep(slot: 0, input: 0), mirror: 0))
        shards[SearchShard.index(of: start)].withLock { $0.add(state) }
    }

    private func expand(_ part: Range<Int>, of level: SearchShard.Level, first: Int)
        throws(SearchStop)
    {
        let expansions: [SearchExpansion] = try sweep(part, into: SearchExpansion()) {
            position, moves, expansion throws(SearchStop) in
            try expansion.expand(level.states[position], number: UInt32(first + position), &moves)
        } explain: { _, expansion in
            end = (expansion.parent, [expansion.step])
        }
        for expansion in expansions { reached.formUnion(expansion.reached) }
        perform(shards.count) { [shards] index in
            shards[index].withLock { shard in
                for expansion in expansions {
                    for state in expansion.successors[index] { shard.add(state) }
                }
            }
        }
    }

    private func checkQuorums(
        _ part: Range<Int>, of level: SearchShard.Level, first: Int
    ) throws(SearchStop) {
        let found: [[Quorum]] = try sweep(part, into: [Quorum]()) {
            [electingQuorums] visit, moves, found throws(SearchStop) in
            let position: Int = level.firstVisits[visit]
            for group in moves.groups {
                if let cluster = try moves.isolate(group, of: level.states[position].cluster),
                    electingQuorums.find(cluster) == nil
                {
                    found.append(Quorum(position: position, cluster: cluster))
                }
            }
        } explain: { visit, _ in
            recordElection(at: level.firstVisits[visit], of: level, first: first)
        }
        let new: [Quorum] = Array(found.joined()).filter { electingQuorums.insert($0.cluster) }
        _ = try sweep(new.indices, into: ()) { index, moves, _ throws(SearchStop) in
            try moves.elect(in: new[index].cluster)
        } explain: { index, _ in
            recordElection(at: new[index].position, of: level, first: first)
        }
    }

    /// Repeats a state's elections, and makes the one that fails the end of the path.
    private func recordElection(at position: Int, of level: SearchShard.Level, first: Int) {
        // As in `checkQuorums`, all groups are isolated before any of them elects.
        for elects in [false, true] {
            for group in moves.groups {
                moves.journal = []
                do throws(SearchStop) {
                    let cluster: SearchCluster = level.states[position].cluster
                    if let quorum = try moves.isolate(group, of: cluster), elects {
                        try moves.elect(in: quorum)
                    }
                } catch {
                    end = (UInt32(first + position), moves.journal ?? [])
                    isolation = (group, end.steps.count)
                    return
                }
            }
        }
    }

    /// Does some work for each item, in parallel on frozen copies of the moves. Then this thread
    /// repeats the items that needed a new move. `explain` gets the item that breaks a rule.
    private func sweep<Output: Sendable>(
        _ items: Range<Int>, into empty: Output,
        work: @Sendable (Int, inout SearchMoves, inout Output) throws(SearchStop) -> Void,
        explain: (Int, Output) -> Void
    ) throws(SearchStop) -> [Output] {
        let tasks: [Range<Int>] = items.pieces(of: Self.taskSize)
        let results = Locked(tasks.map { _ in (output: empty, rest: [Int]()) })
        perform(tasks.count) { [moves] task in
            var (frozen, output) = (moves, empty)
            frozen.isFrozen = true
            let rest: [Int] = tasks[task].filter { (try? work($0, &frozen, &output)) == nil }
            results.withLock { [output] in $0[task] = (output, rest) }
        }
        let done: [(output: Output, rest: [Int])] = results.withLock { $0 }
        var output: Output = empty
        for item in done.flatMap({ $0.rest }) {
            do throws(SearchStop) { try work(item, &moves, &output) } catch {
                if case .broken = error { explain(item, output) }
                throw error
            }
        }
        return done.map { $0.output } + [output]
    }

    private func perform(_ count: Int, _ task: @Sendable (Int) -> Void) {
        if moves.options.usesAllCores {
            DispatchQueue.concurrentPerform(iterations: count, execute: task)
        } else {
            for index in 0..<count { task(index) }
        }
    }
}

extension Range<Int> {
    fileprivate func pieces(of size: Int) -> [Range<Int>] {
        stride(from: lowerBound, to: upperBound, by: size).map {
            $0..<Swift.min($0 + size, upperBound)
        }
    }
}
