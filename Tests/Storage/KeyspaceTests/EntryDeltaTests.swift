import Basics
import Keyspace
import Testing

@Suite struct EntryDeltaTests {
    private let base = Bytes((0..<2000).map { UInt8(truncatingIfNeeded: $0 * $0 >> 3) })

    private func update(_ key: String, from revision: Int64, to value: Bytes) -> Command {
        .transaction(
            TransactionRequest(
                compares: [Compare(.key(key), .equal, .modRevision(revision))],
                success: [.put(PutRequest(key: Bytes(key.utf8), value: value))],
                failure: [.range(RangeRequest(.key(key)))]))
    }

    private func holding(_ value: Bytes) throws -> Fixture {
        let fixture = try Fixture()
        try fixture.apply(update("a", from: 0, to: value))
        return fixture
    }

    /// Commands are shortened at one time and applied at a later one, so some guards fail.
    @Test(arguments: 0..<12)
    func `Commands with deltas do what the whole ones do`(seed: Int) throws {
        let (plain, short) = (try Fixture(), try Fixture())
        let listeners = [plain, short].map {
            Listener($0.keyspace.watch(WatchRequest(.all, wantsPrevious: seed % 2 == 0)))
        }
        var random = SeededRandom(seed: UInt64(seed))
        var (count, failed) = (0, 0)
        for _ in 0..<40 {
            let commands = try (0...random.below(3)).map { _ in try edit(plain.keyspace, &random) }
            let shortened = commands.map { short.keyspace.shortened($0, valueBytesMin: 1) }
            for (command, made) in zip(commands, shortened) {
                let sent = made?.command ?? command
                // Only the member that has made the deltas has their sources.
                let sources = seed % 4 < 2 ? made?.sources ?? [] : []
                let payload = CommandOrigin(member: 1, number: 2, term: 3).added(to: sent.encode())
                #expect(try Command(decoding: payload) == sent)
                #expect(Command.omittedBytes(of: payload) == sent.omittedBytes)
                let before = plain.keyspace.revision
                let results = [try plain.apply(command), try short.apply(sent, sources: sources)]
                #expect("\(results[0])" == "\(results[1])")
                guard sent != command else { continue }
                count += 1
                if plain.keyspace.revision == before { failed += 1 }
            }
            #expect(short.keyspace.hash == plain.keyspace.hash)
        }
        for listener in listeners { listener.pull(bytesMax: .max) }
        let isSame = listeners[0].results == listeners[1].results
        #expect(isSame && count > 15 && failed > 0)
    }

    /// Such a member stores the value without putting it together.
    @Test(arguments: 0..<12)
    func `A member without watchers stores what the whole updates do`(seed: Int) throws {
        let plain = try Fixture()
        let short = try Fixture { if seed % 2 == 1 { $0.packing = .eager } }
        var random = SeededRandom(seed: UInt64(seed))
        var count = 0
        for _ in 0..<60 {
            let command = try loneUpdate(plain.keyspace, &random)
            let sent = plain.keyspace.shortened(command, valueBytesMin: 1)?.command ?? command
            let results = [try plain.apply(command), try short.apply(sent)]
            #expect("\(results[0])" == "\(results[1])")
            #expect(short.keyspace.hash == plain.keyspace.hash)
            if sent != command { count += 1 }
            if random.chance(1, in: 4) { try short.keyspace.sync() }
            for _ in 0..<random.below(4) { try short.keyspace.packStep() }
        }
        let listeners = [plain, short].map {
            Listener($0.keyspace.watch(WatchRequest(.all, startRevision: 1, wantsPrevious: true)))
        }
        for listener in listeners { listener.pull(bytesMax: .max) }
        let isSame = listeners[0].results == listeners[1].results
        #expect(isSame && count > 30 && short.keyspace.damage == nil)
    }

    /// Of values with several chunks. Some updates are refused, and some do more than a put.
    private func loneUpdate(_ keyspace: Keyspace, _ random: inout SeededRandom) throws -> Command {
        let key = Bytes(repeating: 97, count: [1, 40, 2500][random.below(3)])
        let old = try keyspace.range(RangeRequest(.key(key))).get().keyValues.first
        var value = old?.value ?? (0..<9000).map { _ in UInt8(random.below(4)) }
        let place = random.below(value.count - 500)
        value.replaceSubrange(
            place..<place + random.below(500), with: value.prefix(random.below(500)) + [9])
        var put = PutRequest(key: key, value: value)
        var request = TransactionRequest(
            compares: [Compare(.key(key), .equal, .modRevision(old?.modRevision ?? 0))],
            success: [], failure: [.put("failed", "yes")])
        switch random.below(12) {
        case 0: put.lease = 77
        case 1: put.wantsPrevious = true
        case 2: request.compares.append(Compare(.key("absent"), .equal, .modRevision(1)))
        case 3: request.failure += request.failure
        default: break
        }
        request.success = [.put(put)]
        let command = Command.transaction(request)
        return random.chance(1, in: 2)
            ? .stamped(AuthStamp(user: [], version: 0), command) : command
    }

    private func edit(_ keyspace: Keyspace, _ random: inout SeededRandom) throws -> Command {
        var (commit, transaction) = (CommitRequest(mutations: []), TransactionRequest(success: []))
        for key in ["a", "b", "c"].map({ Bytes($0.utf8) }) where random.chance(2, in: 3) {
            let old = try keyspace.range(RangeRequest(.key(key))).get().keyValues.first
            var value = old?.value ?? base
            let place = random.below(value.count - 20)
            value.replaceSubrange(place..<place + random.below(9), with: "\(place)".utf8)
            if random.chance(5, in: 6) {
                commit.guards.append(.modRevision(key: key, equals: old?.modRevision ?? 0))
                transaction.compares.append(
                    Compare(.key(key), .equal, .modRevision(old?.modRevision ?? 0)))
            }
            let deletes = random.chance(1, in: 10)
            commit.mutations.append(
                deletes ? .delete(key: key) : .put(key: key, value: value, lease: 0))
            transaction.success.append(
                deletes
                    ? .deleteRange(DeleteRangeRequest(.key(key)))
                    : .put(PutRequest(key: key, value: value, wantsPrevious: true)))
            transaction.failure.append(.put(PutRequest(key: key + [1], value: value)))
        }
        let command: Command = random.chance(1, in: 2) ? .commit(commit) : .transaction(transaction)
        return random.chance(1, in: 4)
            ? .stamped(AuthStamp(user: [], version: 0), command) : command
    }

    @Test func `Only a similar value under the right guard becomes a delta`() throws {
        let fixture = try holding(base)
        func bytes(_ command: Command) -> Int? {
            fixture.keyspace.shortened(command, valueBytesMin: 256)?.command.encode().count
        }
        let similar = base + [1]
        #expect((2000 / 32..<120).contains(try #require(bytes(update("a", from: 2, to: similar)))))
        #expect(bytes(update("a", from: 1, to: similar)) == nil)
        #expect(bytes(update("b", from: 2, to: similar)) == nil)
        #expect(bytes(update("a", from: 2, to: Bytes(repeating: 9, count: 2000))) == nil)
        let unguarded = TransactionRequest(success: [.put(PutRequest(key: [97], value: similar))])
        #expect(bytes(.transaction(unguarded)) == nil)
    }

    @Test func `A delta from another value is refused and changes nothing`() throws {
        let (right, wrong) = (try holding(base), try holding([7] + base.dropFirst()))
        let sent = wrong.keyspace.shortened(
            update("a", from: 2, to: [7] + base.dropFirst() + [1]), valueBytesMin: 1)
        let (command, sources) = try #require(sent)
        // The sources remain if a snapshot has repaired the member that made the delta.
        for result in [try right.apply(command), try right.apply(command, sources: sources)] {
            #expect("\(result)" == "\(CommandResult.transaction(.failure(.otherBase)))")
        }
        #expect(right.keyspace.revision == 2 && right.keyspace.damage == nil)
    }

    @Test func `A delta without a guarded put does not decode`() throws {
        let fixture = try holding(base)
        defer { withExtendedLifetime(fixture) {} }
        let sent = fixture.keyspace.shortened(update("a", from: 2, to: base), valueBytesMin: 1)
        guard case .deltas(let deltas, let inner)? = sent?.command else {
            throw StoreError.otherBase
        }
        let unguarded = Command.transaction(TransactionRequest(success: [.put("a", "")]))
        let wrong: [Command] = [
            .deltas(deltas, unguarded), .deltas(deltas + deltas, inner), .deltas([], inner),
            .deltas(deltas, update("a", from: 2, to: [1])), .deltas(deltas, .compact(1)),
            .deltas(deltas, .deltas(deltas, inner)),
            .stamped(AuthStamp(user: [], version: 0), .deltas(deltas, inner)),
        ]
        for command in wrong {
            #expect(throws: DecodingFailure.self) { try Command(decoding: command.encode()) }
        }
    }
}
