import Basics
import Store
import Testing

/// Which transactions are refused because they write a key twice.
@Suite(.timeLimit(.minutes(10)))
struct DuplicateKeysTests {
    /// What a list of operations puts and deletes, by etcd's rule said plainly: each put is
    /// compared with everything.
    private struct Writes {
        var puts: [Bytes] = []
        var deletes: [KeyRange] = []

        /// Nil when the rule is broken.
        init?(_ operations: [Operation]) {
            for case .deleteRange(let request) in operations
            where request.range.end != .unbounded {
                deletes.append(request.range)
            }
            for case .transaction(let request) in operations {
                guard let success = Writes(request.success), let failure = Writes(request.failure),
                    (success.puts + failure.puts).allSatisfy(isFree)
                else { return nil }
                puts += success.puts + failure.puts
                deletes += success.deletes + failure.deletes
            }
            for case .put(let request) in operations {
                guard isFree(request.key) else { return nil }
                puts.append(request.key)
            }
        }

        private func isFree(_ key: Bytes) -> Bool {
            !puts.contains(key) && !deletes.contains { $0.contains(key) }
        }
    }

    private struct Maker {
        var random: SeededRandom
        /// Few, so that they meet; or more, so that many do not.
        let keys: Int

        mutating func key() -> Bytes {
            let number = random.below(keys)
            return [0x61 + UInt8(number / 16), UInt8(number % 16)]
        }

        mutating func range() -> KeyRange {
            switch random.below(12) {
            case 0: KeyRange(start: key(), end: .unbounded)
            case 1, 2: .prefix(Bytes(key().prefix(1)))
            // Often empty, or the wrong way round.
            case 3, 4, 5: KeyRange(start: key(), end: .before(key()))
            default: .key(key())
            }
        }

        mutating func operations(_ depth: Int) -> [Operation] {
            (0..<random.below(random.chance(1, in: 10) ? 24 : 5)).map { _ in
                switch random.below(depth > 0 ? 9 : 6) {
                case 0: .range(RangeRequest(.all))
                case 1, 2: .deleteRange(DeleteRangeRequest(range()))
                case 3, 4, 5: .put(PutRequest(key: key(), value: []))
                default:
                    .transaction(
                        TransactionRequest(
                            success: operations(depth - 1), failure: operations(depth - 1)))
                }
            }
        }
    }

    @Test(arguments: [4, 40, 400]) func `The answer is that of the plain rule`(keys: Int) {
        var maker = Maker(random: SeededRandom(seed: UInt64(keys)), keys: keys)
        var counts = [true: 0, false: 0]
        for _ in 0..<10_000 {
            let request = TransactionRequest(
                success: maker.operations(3), failure: maker.operations(1))
            let isFine = Writes(request.success) != nil && Writes(request.failure) != nil
            counts[isFine, default: 0] += 1
            var refusal: StoreError?
            do throws(StoreError) { try request.validate() } catch { refusal = error }
            guard refusal == (isFine ? nil : .duplicateKey) else {
                Issue.record("\(request) is refused with \(String(describing: refusal))")
                return
            }
        }
        #expect(counts.values.allSatisfy { $0 > 1000 }, "\(counts)")
    }

    /// As many operations as a request has room for: 68,921 deletes, and as many puts behind them.
    /// To compare each with each would take minutes.
    @Test func `A request as large as there may be is checked`() throws {
        let width = 41
        let count = width * width * width
        func nested(_ first: Int, _ size: Int, _ leaf: (Bytes) -> Operation) -> TransactionRequest {
            TransactionRequest(
                success: (0..<width).map { branch in
                    let number = first + branch * size
                    guard size == 1 else {
                        return .transaction(nested(number, size / width, leaf))
                    }
                    return leaf([16, 8, 0].map { UInt8(number >> $0 & 0xff) })
                })
        }
        let deletes = nested(0, width * width) { .deleteRange(DeleteRangeRequest(.key($0))) }
        var puts = nested(count, width * width) { .put(PutRequest(key: $0, value: [])) }
        try TransactionRequest(success: [.transaction(deletes), .transaction(puts)]).validate()
        // One more, which is deleted too.
        puts.success.append(.put(PutRequest(key: [0, 0, 0], value: [])))
        #expect(throws: StoreError.duplicateKey) {
            try TransactionRequest(success: [.transaction(deletes), .transaction(puts)])
                .validate()
        }
    }
}
