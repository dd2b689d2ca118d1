import Basics
import Keyspace
import TestSupport
import Testing

/// What transactions read: without the log if that is all they do, within limits if it is not.
@Suite struct TransactionAnswerTests {
    /// Any eleven of these may be read within a transaction, and no twelve.
    private static let valueBytes = 1_400_000

    private func fill(_ fixture: Fixture, _ keys: Int) throws {
        let value = String(repeating: "v", count: Self.valueBytes)
        for number in 0..<keys { try fixture.put("k\(10 + number)", value) }
    }

    private func entry(
        _ fixture: Fixture, _ command: Command, isAwaited: Bool = true, offset: UInt64 = 1
    ) -> AppliedEntry {
        AppliedEntry(
            index: fixture.keyspace.appliedIndex + offset, term: 1, command: command,
            isAwaited: isAwaited)
    }

    /// Of random states, what is compacted and what is to come included.
    @Test(arguments: 0..<20)
    func `A transaction that only reads is answered as through the log`(seed: Int) throws {
        let fixture = try Fixture()
        var operations = RandomOperations(random: SeededRandom(seed: UInt64(seed)))
        var model = Model()
        for _ in 0..<60 {
            try fixture.apply(operations.command(model))
            model.revision = fixture.keyspace.revision
            model.compactRevision = fixture.keyspace.compactRevision
            let request = operations.reads(model)
            #expect(request.isReadOnly)
            let answer = fixture.keyspace.transaction(request)
            guard case .transaction(let applied) = try fixture.apply(.transaction(request)) else {
                Issue.record("another kind of result")
                return
            }
            #expect(answer == applied)
        }
    }

    /// Most replicas have nobody who waits; their state has to be that of those who have.
    @Test(arguments: 0..<20)
    func `Who is not waited for does and refuses the same`(seed: Int) throws {
        let (awaited, other) = (try Fixture(), try Fixture())
        var operations = RandomOperations(random: SeededRandom(seed: UInt64(seed)))
        var model = Model()
        for _ in 0..<100 {
            let command = operations.command(model)
            let expected = try awaited.apply(command)
            let result = try other.keyspace.apply([entry(other, command, isAwaited: false)])[0]
            #expect(other.keyspace.hash == awaited.keyspace.hash)
            #expect(other.keyspace.state == awaited.keyspace.state)
            model.revision = awaited.keyspace.revision
            model.compactRevision = awaited.keyspace.compactRevision
            switch (expected, result) {
            case (.transaction(.success(let whole)), .transaction(.success(let rest))):
                #expect(rest.revision == whole.revision)
                #expect(rest.succeeded == whole.succeeded)
            default: #expect("\(result)" == "\(expected)")
            }
        }
    }

    /// Each has its previous value measured, whatever else the transaction puts.
    @Test func `Very many puts may ask for previous values`() throws {
        let fixture = try Fixture()
        let puts = (0..<63 * 64).map { number in
            Operation.put(
                PutRequest(key: Bytes("k\(number)".utf8), value: [1], wantsPrevious: true))
        }
        let request = TransactionRequest(
            success: (0..<63).map { part in
                .transaction(TransactionRequest(success: Array(puts[part * 64..<part * 64 + 64])))
            } + [.range(RangeRequest(.prefix("k")))])
        guard case .transaction(.success(let response)) = try fixture.apply(.transaction(request)),
            case .range(let range) = response.responses.last
        else {
            Issue.record("refused")
            return
        }
        #expect(range.count == 63 * 64)
    }

    @Test func `A transaction that would read too much does nothing`() throws {
        let fixture = try Fixture()
        try fill(fixture, 12)
        let all = KeyRange.prefix("k")
        let each = (0..<12).map { Operation.range(RangeRequest(.key("k\(10 + $0)"))) }
        var byAge = RangeRequest(all)
        byAge.sortTarget = .mod
        let tooMuch: [[Operation]] = [
            [.range(RangeRequest(all))], [.range(RangeRequest(all, revision: 13))],
            [.range(byAge)], each, [.transaction(TransactionRequest(success: each))],
            [.deleteRange(DeleteRangeRequest(all, wantsPrevious: true))],
            // The value is put by the transaction itself.
            [.put("new", String(repeating: "v", count: Self.valueBytes))]
                + Array(repeating: .range(RangeRequest(.key("new"))), count: 12),
        ]
        for operations in tooMuch {
            let request = TransactionRequest(success: [.put("a", "1")] + operations)
            #expect(try fixture.refusal(request) == .answersTooLarge)
        }
        #expect(
            fixture.keyspace.transaction(TransactionRequest(success: each))
                == .failure(.answersTooLarge))
        #expect(fixture.keyspace.revision == 13)
        #expect(try fixture.text(.key("a")).isEmpty)
    }

    @Test func `What a transaction leaves out of its answer does not count`() throws {
        let fixture = try Fixture()
        try fill(fixture, 12)
        let all = KeyRange.prefix("k")
        var (keys, count) = (RangeRequest(all), RangeRequest(all))
        keys.keysOnly = true
        count.countOnly = true
        let response = try fixture.transaction(
            TransactionRequest(success: [
                .put("a", "1"), .range(keys), .range(count), .range(RangeRequest(all, limit: 11)),
                .deleteRange(DeleteRangeRequest(all)),
            ]))
        let sizes = response.responses.map { response in
            switch response {
            case .range(let range): range.keyValues.reduce(0) { $0 + $1.value.count }
            case .deleteRange(let deletion): Int(deletion.deleted)
            case .put, .transaction: 0
            }
        }
        #expect(sizes == [0, 0, 0, 11 * Self.valueBytes, 12])
    }

    @Test func `Values that are kept count only in entries that release 0.7 reads`() throws {
        let fixture = try Fixture {
            ($0.budget, $0.buffer.changeBytesMax) = (MemoryBudget(limitBytes: 0), 4 << 20)
        }
        try fill(fixture, 12)
        func touch(_ count: Int) -> Command {
            let puts = (0..<count).map {
                Operation.put(
                    PutRequest(key: Bytes("k\(10 + $0)".utf8), value: [], ignoresValue: true))
            }
            return .transaction(
                TransactionRequest(success: [.transaction(TransactionRequest(success: puts))]))
        }
        let commands = [touch(12), touch(11), touch(11), touch(12).keepingAnyValues]
        let batch = try zip(1..., commands).map {
            entry(fixture, try Command(decoding: $1.encode()), offset: $0)
        }
        let errors = try fixture.keyspace.apply(batch).map { result -> StoreError? in
            guard case .transaction(.failure(let error)) = result else { return nil }
            return error
        }
        #expect(errors == [.answersTooLarge, nil, nil, nil])
        let kept = try fixture.keyspace.range(RangeRequest(.all)).get().keyValues
        #expect(kept.map(\.value.count) == Array(repeating: Self.valueBytes, count: 12))
        #expect(kept.map(\.version) == Array(repeating: 4, count: 11) + [2])
    }

    /// It took effect like the one before it, and its client has to hear so.
    @Test func `Where memory is short the answer is lost and not the write`() throws {
        let fixture = try Fixture { $0.budget = MemoryBudget(limitBytes: 0) }
        try fill(fixture, 8)
        let batch = (1...3).map { number in
            let read = Operation.range(RangeRequest(.prefix("k")))
            let operations = [Operation.put("new\(number)", "1")] + (number < 3 ? [read] : [])
            return entry(
                fixture, .transaction(TransactionRequest(success: operations)),
                offset: UInt64(number))
        }
        let errors = try fixture.keyspace.apply(batch).map { result -> StoreError? in
            guard case .transaction(.failure(let error)) = result else { return nil }
            return error
        }
        #expect(errors == [nil, .answerLost, nil])
        #expect(try fixture.text(.prefix("new")) == ["new1=1", "new2=1", "new3=1"])
    }
}
