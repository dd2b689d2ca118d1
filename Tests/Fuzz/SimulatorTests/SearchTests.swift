import Basics
import Simulator
import Testing

@Suite struct SearchTests {
    private let pair = "voters=2,learners=0,changes=0,heartbeats=any,"

    private func states(_ bounds: String) throws -> Int? {
        var plain = SearchOptions()
        plain.reductions = []
        let search = StateSearch(try SearchBounds(pair + bounds), plain)
        guard case .finished = search.run() else { return nil }
        return search.stateCount
    }

    /// Nothing is in flight, or a heartbeat, and its answer changes nothing.
    @Test func anIdlePairHasThreeStates() throws {
        #expect(try states("timeouts=0") == 3)
    }

    @Test(arguments: [
        "timeouts=2", "entries=1", "changes=1", "crashes=1", "snapshots=1", "stalls=1",
        "messages=2", "duplicates=1", "reads=1",
    ])
    func everyBoundAddsStates(bound: String) throws {
        let (narrow, wide) = (try #require(try states("")), try #require(try states(bound)))
        #expect(wide > narrow)
    }

    @Test func aSearchThatIsCutShortSaysSo() throws {
        #expect(try states("states=2") == nil)
    }

    private func broken(
        _ bounds: String, _ choose: (inout SearchOptions) -> Void
    ) throws -> (violation: Violation, steps: [String]) {
        var options = SearchOptions()
        choose(&options)
        let search = StateSearch(try SearchBounds(pair + bounds), options)
        let verdict = search.run()
        let violation: Violation? = if case .broken(let found) = verdict { found } else { nil }
        return (try #require(violation), search.path(to: verdict).steps)
    }

    /// Of two voters, every quorum has the leader's copy, so a crash loses no write.
    @Test(arguments: ["entries=1,stalls=1", "entries=1,stalls=1,crashes=1,timeouts=0,heartbeats=0"])
    func aViolationHasTheShortestPath(bounds: String) throws {
        let (violation, steps) = try broken(bounds) { $0.hasPlantedBug = true }
        #expect(violation.message == "2 acknowledges entry 2, durable is 1")
        #expect(steps.count == 3)
    }

    @Test func theShortestPathOfThreeVotersNamesTheFirstFollower() throws {
        let (violation, steps) = try broken("voters=3,entries=1,stalls=1") {
            $0.hasPlantedBug = true
        }
        #expect(violation.message == "2 acknowledges entry 2, durable is 1")
        #expect(steps[1] == "member 2 has its disk stall")
    }

    @Test func thePlantedBugLosesAnAcknowledgedWrite() throws {
        let (violation, steps) = try broken("voters=3,entries=1,stalls=1,crashes=1") {
            $0.hasPlantedBug = true
        }
        #expect(violation.message.hasPrefix("lost write: 1/2 was acknowledged to a client"))
        #expect(steps[3].hasSuffix("acknowledges 1/2 to its client"))
        #expect(steps[4].hasSuffix("loses power and restarts without 1/2"))
    }

    /// The calls are those of the first election, of the liveness check and of the search itself.
    @Test func aFailedPreconditionHasAPath() throws {
        for fatal in 1...60 {
            let calls = Locked(0)
            let (violation, steps) = try broken("entries=1") { options in
                options.reductions = .all.subtracting(.staleMessages)
                options.callRaft = { call in
                    calls.withLock { $0 += 1 }
                    guard calls.withLock({ $0 }) != fatal else { return false }
                    call()
                    return true
                }
            }
            #expect(violation.kind == .crash)
            #expect(violation.message.hasSuffix(try #require(steps.last).prefix(8)))
        }
    }

    @Test(arguments: [
        ("timeouts=0", "nothing", "nothing"),
        ("voters=3", "a second leader", "nothing"),
        ("voters=5,heartbeats=0", "nothing", "a second leader"),
        (
            "voters=3,entries=1", "a second leader, a committed write, an overwritten entry",
            "nothing"
        ),
        ("timeouts=0,entries=1,crashes=1", "a committed write", "nothing"),
        ("voters=3,crashes=1,stalls=1", "a second leader, a crash with unsynced data", "nothing"),
        ("timeouts=0,snapshots=1", "nothing", "an installed snapshot"),
        (
            "voters=3,timeouts=0,entries=1,snapshots=1", "a committed write, an installed snapshot",
            "nothing"
        ),
        ("terms=1,changes=1", "a member change", "nothing"),
    ])
    func aSearchKnowsWhatItReached(bounds: String, reached: String, missed: String) throws {
        let search = StateSearch(try SearchBounds(pair + bounds))
        #expect("\(search.run())" == "finished")
        #expect("\(search.reached)" == reached)
        #expect("\(search.bounds.allowed.subtracting(search.reached))" == missed)
    }
}
