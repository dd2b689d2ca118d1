import Basics
import Raft
import Simulator
import Testing

/// Each reduction against the plain search.
@Suite struct SearchReductionTests {
    private static let each: [SearchReductions] = [
        .symmetry, .partialOrder, .subsumption, .staleMessages, .deadFields, .all,
    ]

    private func search(
        _ bounds: String, _ reductions: SearchReductions, hasPlantedBug: Bool = false,
        usesAllCores: Bool = true
    ) throws -> (search: StateSearch, verdict: StateSearch.Verdict) {
        var options = SearchOptions()
        (options.reductions, options.hasPlantedBug) = (reductions, hasPlantedBug)
        options.usesAllCores = usesAllCores
        let search = StateSearch(
            try SearchBounds("learners=0,changes=0,heartbeats=0," + bounds), options)
        return (search, search.run())
    }

    private func members(_ search: StateSearch) -> Set<[Raft]> {
        Set(
            search.visitedMembers.map { cluster in
                var cluster = cluster
                for slot in cluster.indices { cluster[slot].forgetEarlierRoles() }
                return cluster
            })
    }

    @Test(arguments: [
        "entries=1,crashes=1", "entries=1,messages=2", "stalls=1,crashes=1", "timeouts=2,terms=3",
        "changes=1", "reads=1,heartbeats=1", "duplicates=1,messages=2", "messages=3",
        "timeouts=0,entries=1,snapshots=1,heartbeats=any,stalls=1",
        "voters=2,timeouts=2,terms=3,heartbeats=2,messages=2,crashes=1",
        "voters=2,entries=2,window=1,stalls=2", "voters=1,learners=2,changes=1,crashes=1",
        "voters=5,timeouts=0,entries=1,messages=2", "learners=2,timeouts=0,entries=1,crashes=1",
    ])
    func everyReductionVisitsTheSameMembers(bounds: String) throws {
        let plain = try search(bounds, []).search
        let expected = members(plain)
        for reductions in Self.each {
            let (reduced, verdict) = try search(bounds, reductions)
            #expect("\(verdict)" == "finished")
            let difference = members(reduced).symmetricDifference(expected).count
            #expect(difference == 0, "\(reductions)")
            #expect(reduced.reached == plain.reached)
            // Playing a path checks that each of its messages was sent.
            #expect(reduced.path(to: verdict).steps.count == reduced.depth)
        }
    }

    @Test(arguments: each)
    func everyReductionSavesStates(reductions: SearchReductions) throws {
        let bounds = "entries=1,crashes=1,messages=2"
        let all = try search(bounds, .all).search
        #expect(all.reductions == .all)
        #expect(try search(bounds, .all.subtracting(reductions)).search.stateCount > all.stateCount)
    }

    @Test(arguments: each + [[]])
    func thePathIsAsShort(reductions: SearchReductions) throws {
        let (search, verdict) = try search(
            "entries=1,stalls=1,crashes=1", reductions, hasPlantedBug: true)
        #expect(search.depth == 5)
        #expect(search.path(to: verdict).steps[4].contains(/loses power|acknowledges/))
    }

    /// A leader that removes itself hands over to the lower of two equally good ids.
    @Test func symmetryIsDroppedWhereRaftGoesByID() throws {
        let reductions = try search("changes=1,timeouts=0,messages=2", .all).search.reductions
        #expect(reductions == .all.subtracting(.symmetry))
    }

    /// The proof of stale messages is the first call after the first election.
    @Test func aFailedProofDropsItsReduction() throws {
        var finished: [SearchReductions] = []
        for fatal in 1...12 {
            let calls = Locked(0)
            var options = SearchOptions()
            options.callRaft = { call in
                calls.withLock { $0 += 1 }
                guard calls.withLock({ $0 }) != fatal else { return false }
                call()
                return true
            }
            let search = StateSearch(try SearchBounds("voters=2,learners=0,changes=0"), options)
            if case .finished = search.run() { finished.append(search.reductions) }
        }
        #expect(finished == [.all.subtracting(.staleMessages)])
    }

    @Test func oneCoreGivesTheSameResult() throws {
        let bounds = "entries=1,crashes=1,heartbeats=1,messages=2"
        let (one, all) = (try search(bounds, .all, usesAllCores: false), try search(bounds, .all))
        #expect(one.search.stateCount == all.search.stateCount)
        #expect(one.search.path(to: one.verdict).lines == all.search.path(to: all.verdict).lines)
    }
}
