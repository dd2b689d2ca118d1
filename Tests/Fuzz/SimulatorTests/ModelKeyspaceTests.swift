import Basics
import Keyspace
import Simulator
import Testing

/// The dumb keyspace and the production one refuse the same, and then have the same.
@Suite struct ModelKeyspaceTests {
    private func compare(_ commands: [Command], _ name: String) throws {
        let directory = ScratchDirectory.make(name: "martlet-model-\(name)")
        defer { ScratchDirectory.remove(directory) }
        var options = Keyspace.Options()
        options.mapBytes = 1 << 28
        let keyspace = try Keyspace.open(directory: directory, options: options)
        defer { keyspace.stop() }
        var model = ModelKeyspace()
        for (offset, command) in commands.enumerated() {
            let entry = AppliedEntry(index: UInt64(offset) + 1, term: 1, command: command)
            let answers = try keyspace.apply([entry])
            let same = ResultDigest.of(model.apply(command))
            #expect(answers.map(ResultDigest.of) == [same], "\(command)")
            let state = try keyspace.range(RangeRequest(.all)).get()
            #expect(state.keyValues == model.items && state.revision == model.revision)
            #expect(ModelUsers(keyspace.auth.state) == model.users)
        }
    }

    /// What a transaction would have written goes with it.
    @Test func rangesAtARevision() throws {
        func ranged(at revision: Int64) -> Command {
            let range = RangeRequest(.key(bytes("~")), revision: revision)
            return transaction(put("b", "\(revision)"), .range(range))
        }
        let writes = ["1", "2", "3"].map { transaction(put("a", $0)) }
        let ranges = [2, 3, 4, 5, 99].map { ranged(at: $0) }
        try compare(writes + [.compact(3)] + ranges, "ranges")
    }

    @Test func rightsThatCount() throws {
        let root = AuthState.root
        func change(_ change: AuthChange) -> Command {
            .stamped(AuthStamp(user: root, version: 0), .auth(change))
        }
        let guest = Command.stamped(
            AuthStamp(user: bytes("guest"), version: 0), transaction(put("a", "1")))
        let changes: [AuthChange] = [
            .grantRole(user: root, role: root), .enable(secret: []),
            .addUser(root, passwordHash: nil), .addUser(root, passwordHash: nil),
            .enable(secret: []), .grantRole(user: root, role: root),
            .grantRole(user: root, role: root), .enable(secret: []), .enable(secret: []),
            .disable, .disable,
        ]
        try compare(changes.flatMap { [change($0), guest] }, "rights")
    }
}
