import Basics
import Restoring
import Testing

struct BackupChoiceTests {
    private func name(_ minute: Int, _ server: String, _ mark: String = "") -> String {
        "20261122T10\(10 + minute)00Z-\(server)-0a1b2c3d\(mark).backup.age"
    }

    private func choose(
        _ names: [String], given: String? = nil, host: String = "new", at here: String = "",
        minute: Int? = nil
    ) throws -> BackupChoice? {
        try BackupChoice(
            among: names.compactMap { BackupCandidate(named: $0) },
            for: RestoringHost(isJoined: true, givenName: given, hostName: host),
            time: minute.flatMap { WallTime(rfc3339: "2026-11-22T10:\(10 + $0):30Z") }
        ) { $0.server == here }
    }

    @Test(arguments: ["s1", "a-b", "volumes", "db-manual"], ["", "-volumes", "-manual"])
    func aNameTellsItsServer(server: String, mark: String) {
        #expect(BackupCandidate(named: name(1, server, mark))?.server == server)
    }

    @Test func aHostGetsItsOwnNewestBackup() throws {
        let names = [name(1, "s1"), name(2, "s1"), name(3, "s2"), name(4, "local")]
        for choice in [
            try choose(names, given: "s1", host: "s2", at: "s2"),
            try choose(names, host: "s1", at: "s2"), try choose(names, at: "s1"),
        ] {
            #expect(choice?.chosen.name == names[1])
            #expect(choice?.others.map(\.name) == [names[2], names[0]])
            #expect(choice?.notes.count == 1)
        }
        #expect(try choose(names, given: "s2")?.notes == [])
    }

    @Test func noServerIsGuessed() throws {
        for given in [nil, "s3"] {
            let error = #expect(throws: (any Error).self) {
                try choose([name(1, "s1"), name(2, "s2")], given: given)
            }
            #expect("\(error as Any)".contains("s1, s2; pass --node-name"))
        }
        #expect(try choose([name(1, "s1")])?.chosen.server == "s1")
        #expect(try choose(["notes.txt"]) == nil)
    }

    @Test func aTimeTakesTheNextBackupAndPrefersEarlierVolumes() throws {
        let names = (1...5).map { name($0, "s1") }
        let choice = try choose(names, minute: 2)
        #expect(choice?.chosen.name == names[2])
        #expect(choice?.others.map(\.name) == [names[1], names[0], names[3], names[4]])
        #expect(try choose(names, minute: 9)?.chosen.name == names[4])
    }

    @Test(
        arguments: [
            (nil, "new", true), (nil, "s1", true), (nil, "s2", false), ("s1", "s2", true),
            ("s2", "s1", false), ("other", "new", false),
        ] as [(String?, String, Bool)])
    func aHostNeverTakesAnothersName(given: String?, hostName: String, isAllowed: Bool) {
        let host = RestoringHost(isJoined: true, givenName: given, hostName: hostName)
        #expect(((try? host.checkMayBecome("s1", nodes: ["s1", "s2"])) != nil) == isAllowed)
    }
}
