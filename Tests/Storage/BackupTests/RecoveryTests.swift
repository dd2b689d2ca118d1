import Backup
import Basics
import Keyspace
import TestSupport
import Testing

@Suite struct RecoveryTests {
    private func recovered(
        _ history: History, committedOnly: Bool = false
    ) throws -> (Recovery.Recovered, hash: StateHash) {
        let scratch = TemporaryDirectory()
        let result = try Recovery(replica: history.replica, committedOnly: committedOnly)
            .run(scratch: scratch.path)
        try SnapshotFile.restore(result.path, into: scratch.path + "/result")
        let keyspace = try Keyspace.open(directory: scratch.path + "/result")
        defer { keyspace.stop() }
        return (result, try keyspace.stateHash())
    }

    @Test func theSurvivorsStateAndWhatItsLogHasBehindItIsKept() throws {
        let history = try History(seed: 1)
        for _ in 0..<100 { try history.step() }
        try history.stop()
        let whole = try recovered(history)
        #expect(whole.hash == history.states.last?.hash)
        #expect(whole.0.uncertain == 0 && whole.0.committed == 100)
        #expect(whole.0.base.hasSuffix("/keyspace"))
    }

    @Test func entriesThatMayNotBeCommittedAreKeptAndCounted() throws {
        let history = try History(seed: 2)
        for _ in 0..<50 { try history.step() }
        try history.step(applies: false)
        try history.stop()
        let all = try recovered(history)
        #expect(all.0.committed == 50 && all.0.uncertain == 1)
        let certain = try recovered(history, committedOnly: true)
        #expect(certain.0.committed == 50 && certain.0.uncertain == 0)
        #expect(certain.hash == history.states.last?.hash)
    }

    /// The state has all that is damaged, and the log goes on behind it.
    @Test func entriesBehindDamageThatCostNothingAreKept() throws {
        let history = try History(seed: 3)
        for _ in 0..<50 { try history.step() }
        try history.step(applies: false)
        try history.stop()
        try history.spoilLog(segment: 0)
        let (result, _) = try recovered(history)
        #expect(result.committed == 50 && result.uncertain == 1)
        #expect(result.notes.first?.hasSuffix(": no data is missing") == true)
        #expect(!result.isPartial)
    }

    @Test func aStateThatDifferedFromTheOthersIsSaid() throws {
        let history = try History(seed: 6)
        for _ in 0..<10 { try history.step() }
        try history.stop()
        #expect(try recovered(history).0.notes == [])
        try history.directory.write("replica-1/diverged", Bytes("entry 9\n".utf8))
        #expect(try recovered(history).0.notes.first?.contains("differed from the other") == true)
        #expect(try recovered(history).0.isPartial)
    }

    @Test func aDamagedKeyspaceIsPassedOverForTheLog() throws {
        let history = try History(seed: 4)
        for _ in 0..<50 { try history.step() }
        try history.stop()
        try history.directory.write(
            "replica-1/keyspace/boot", Bytes("damaged\na bad page\n".utf8))
        let (result, hash) = try recovered(history)
        #expect(hash == history.states.last?.hash)
        #expect(result.base.hasSuffix("log alone"))
        #expect(result.notes.first?.contains("is damaged (a bad page)") == true)
    }
}
