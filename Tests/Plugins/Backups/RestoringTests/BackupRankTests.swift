import Basics
import Catalogue
import Restoring
import Testing

struct BackupRankTests {
    private func name(_ seconds: Int64, _ revision: Int64?, line: Int64 = 0) -> BackupName {
        BackupName(
            time: WallTime(seconds: 1_700_000_000 + seconds), series: "s1-\(line)",
            revision: revision)
    }

    private func choose(_ names: [BackupName], time: WallTime? = nil) throws -> BackupChoice? {
        try BackupChoice(
            among: names.compactMap { BackupCandidate(named: $0.text) },
            for: RestoringHost(isJoined: true, givenName: nil, hostName: "s1"), time: time
        ) { _ in true }
    }

    @Test(arguments: 1...50 as ClosedRange<UInt64>)
    func noClockChangesWhatIsRestored(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var made: [BackupName] = []
        for restores: Int64 in 0..<3 {
            let line = Int64.random(in: 0 ... .max, using: &random)
            var revision = restores * 1_000_000_000
            for _ in 0..<5 {
                revision += .random(in: 1...100_000, using: &random)
                made.append(name(.random(in: 0...9_999_999, using: &random), revision, line: line))
            }
        }
        let shuffled = made.shuffled(using: &random)
        let choice = try #require(try choose(shuffled))
        #expect(([choice.chosen] + choice.others).map(\.name) == made.reversed().map(\.text))

    }

    @Test func aLaterDateAndATieOfLinesAreReported() throws {
        #expect(try choose([name(9, 1), name(1, 2)])?.notes.first?.contains("clock") == true)
        let tied = try choose([name(1, 900), name(2, 5, line: 1)])
        #expect(tied?.chosen.name == name(2, 5, line: 1).text)
        #expect(tied?.notes.first?.contains("only because of its date") == true)
    }

    @Test func aTimeDoesNotLeadToABackupFromAWrongClock() throws {
        let names = [name(999, 1), name(10, 2), name(20, 3)]
        #expect(try choose(names, time: name(30, nil).time)?.chosen.name == names[2].text)
    }

}
