import Keyspace
import Raft
import Simulator
import Testing

@Suite struct CommandTimesTests {
    private func entry(_ index: UInt64, term: UInt64, milliseconds: UInt64) -> Entry {
        var payload = Command.compact(1).encode()
        Command.stamp(&payload, milliseconds: milliseconds)
        return Entry(term: term, index: index, payload: payload)
    }

    /// The next leader's clock may stand before the last one's; a leader's own may not.
    @Test func goOnWithinATerm() throws {
        var times = CommandTimes()
        try times.applied(entry(1, term: 1, milliseconds: 500))
        try times.applied(entry(2, term: 1, milliseconds: 500))
        try times.applied(entry(3, term: 3, milliseconds: 200))
        try times.applied(entry(4, term: 3, milliseconds: 230))
        expectViolation("command 3/5 was proposed 30 ms before an earlier one") {
            try times.applied(entry(5, term: 3, milliseconds: 200))
        }
    }

    /// What is no command has no time: a new leader's first entry, and changes of members.
    @Test func areInEveryCommand() throws {
        var times = CommandTimes()
        try times.applied(entry(1, term: 1, milliseconds: 500))
        try times.applied(Entry(term: 1, index: 2, payload: []))
        let change = MembershipChange.addVoter(4).encoded()
        try times.applied(Entry(term: 1, index: 3, kind: .membership, payload: change))
        expectViolation("command 1/4 does not say when") {
            try times.applied(entry(4, term: 1, milliseconds: 0))
        }
    }
}
