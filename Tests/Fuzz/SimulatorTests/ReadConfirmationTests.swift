import Raft
import Simulator
import Testing

@Suite struct ReadConfirmationTests {
    @Test func readsGatherOnlyWhileAnswersAreDue() {
        var seen = ReadConfirmation()
        func mayGather(term: UInt64 = 5) -> Bool {
            (try? seen.checkGathering(1, term: term, Membership(voters: [1, 2, 3]))) != nil
        }
        #expect(!mayGather())
        let question = Message(from: 1, to: 2, term: 5, body: .heartbeat(commit: 0, read: 8))
        seen.note(question, isSent: true)
        #expect(mayGather() && !mayGather(term: 6))
        for number: UInt64 in [7, 8] {
            let answer = Message(from: 2, to: 1, term: 5, body: .heartbeatResponse(read: number))
            seen.note(answer, isSent: false)
            #expect(mayGather() == (number == 7))
        }
    }
}
