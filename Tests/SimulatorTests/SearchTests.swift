import Simulator
import Testing

@Suite struct SearchTests {
    private let pair = "voters=2,learners=0,changes=0,heartbeats=any,"

    private func states(_ bounds: String) throws -> Int? {
        let search = StateSearch(try SearchBounds(pair + bounds))
        guard case .finished = search.run() else { return nil }
        return search.stateCount
    }

    /// Nothing is in flight, or a heartbeat, and its answer changes nothing.
    @Test func anIdlePairHasThreeStates() throws {
        #expect(try states("timeouts=0") == 3)
    }

    @Test(arguments: [
        "timeouts=2", "entries=1", "changes=1", "crashes=1", "snapshots=1", "stalls=1",
        "messages=2",
    ])
    func everyBoundAddsStates(bound: String) throws {
        let (narrow, wide) = (try #require(try states("")), try #require(try states(bound)))
        #expect(wide > narrow)
    }

    @Test func aSearchThatIsCutShortSaysSo() throws {
        #expect(try states("states=2") == nil)
    }

    @Test func aViolationHasTheShortestPath() throws {
        let search = StateSearch(try SearchBounds(pair + "entries=1,stalls=1"), hasPlantedBug: true)
        guard case .broken(let violation) = search.run() else {
            Issue.record("the bug is not found")
            return
        }
        #expect(violation.message == "2 acknowledges entry 2, durable is 1")
        #expect(search.steps.count == 3)
    }
}
