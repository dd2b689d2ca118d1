import Basics
import Keyspace
import Testing

/// The ways that bound a change's cost give what the plain ways give.
@Suite struct LargeChangeTests {
    /// A keyspace after random commands, with the keys that they have changed.
    private func filled(seed: Int, _ adjust: (inout Keyspace.Options) -> Void = { _ in }) throws
        -> (Fixture, Set<Bytes>)
    {
        let fixture = try Fixture(adjust)
        var operations = RandomOperations(random: SeededRandom(seed: UInt64(seed)))
        var model = Model()
        for step in 0..<150 {
            let command = operations.command(model)
            switch command {
            case .transaction(let request): _ = model.apply(request)
            case .commit(let request): _ = model.apply(request)
            case .compact where step > 60: continue
            case .compact(let revision): _ = model.compact(revision)
            case .leaseGrant(let id, let ttl): _ = model.grant(id, ttl)
            case .leaseRevoke(let id): _ = model.revoke(id)
            default: break
            }
            try fixture.apply(command)
        }
        return (fixture, Set(model.changes.map(\.event.keyValue.key)))
    }

    /// All events up to now, and how many commits came in pages.
    private func events(
        _ keyspace: Keyspace, _ request: WatchRequest, bytesMax: Int, takesPages: Bool = false
    ) throws -> (events: [Event], large: Int) {
        let watch = keyspace.watch(request)
        defer { watch.cancel() }
        var (events, large) = ([Event](), 0)
        while true {
            let commit = Locked<LargeCommit?>(nil)
            let batch = Locked<Result<WatchBatch, StoreError>?>(nil)
            let done: KeyspaceWatch.Answer = { result in batch.withLock { $0 = result } }
            if takesPages {
                watch.next(bytesMax: bytesMax, large: { one in commit.withLock { $0 = one } }, done)
            } else {
                watch.next(bytesMax: bytesMax, done)
            }
            if let commit = commit.withLock({ $0 }) {
                large += 1
                events += try pages(of: commit, bytesMax: bytesMax)
            } else if let batch = batch.withLock({ $0 }) {
                events += try batch.get().events
            } else {
                return (events, large)
            }
        }
    }

    private func pages(of commit: LargeCommit, bytesMax: Int) throws -> [Event] {
        var (events, mark) = ([Event](), Optional(commit.start))
        while let start = mark {
            let answer = Locked<Result<LargeCommit.Page, StoreError>?>(nil)
            commit.page(at: start, bytesMax: bytesMax) { page in answer.withLock { $0 = page } }
            let page = try #require(answer.withLock { $0 }).get()
            #expect(!page.events.isEmpty)
            events += page.events
            mark = page.next
        }
        return events
    }

    @Test(arguments: 0..<8)
    func `Deleting in pages gives the same state`(seed: Int) throws {
        let (plain, _) = try filled(seed: seed) { $0.deletedKeysPerPage = .max }
        let (paged, _) = try filled(seed: seed) { $0.deletedKeysPerPage = 1 + seed % 2 }
        #expect(paged.keyspace.hash == plain.keyspace.hash)
    }

    @Test(arguments: [false, true])
    func `Long keys with one beginning are deleted in their order`(isByLease: Bool) throws {
        let fixture = try Fixture { $0.deletedKeysPerPage = 2 }
        try fixture.apply(.leaseGrant(id: 1, ttlSeconds: 9))
        let keys = ["a", "b", "c"].flatMap { letter in
            (10..<17).map { String(repeating: letter, count: letter == "b" ? 9 : 500) + "\($0)" }
        }
        for key in keys { try fixture.put(key, "", lease: 1) }
        let all = TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.all))])
        try fixture.apply(isByLease ? .leaseRevoke(id: 1) : .transaction(all))
        let request = WatchRequest(.all, startRevision: fixture.keyspace.revision)
        let deleted = try events(fixture.keyspace, request, bytesMax: 1).events
        #expect(deleted.map { string($0.keyValue.key) } == keys)
    }

    /// A pass sorts 32 keys here. Some of them differ only in their second or third part.
    @Test(arguments: 0..<6)
    func `Long keys that take several passes come in their order`(seed: Int) throws {
        var random = SeededRandom(seed: UInt64(seed))
        let keys: [Bytes] = Set(
            (0..<300).map { _ in
                let count = [3, 439, 440, 600, 1499, 1500, 3000, 4090][random.below(8)]
                return Bytes(repeating: UInt8(1 + random.below(2)), count: count)
                    + (0..<random.below(5)).map { _ in UInt8(random.below(4) * 85) }
            }
        ).sorted(by: isOrderedBefore)
        let range = KeyRange(start: keys[random.below(30)], end: .before(keys[keys.count - 9]))
        let leased = Set(keys.filter { _ in random.chance(2, in: 3) })
        var hashes: Set<UInt64> = []
        for keysPerPage in [1, .max] {
            let fixture = try Fixture {
                $0.deletedKeysPerPage = keysPerPage
                $0.buffer.defersCommits = seed % 2 == 0
                if keysPerPage == 1 { $0.buffer.changeBytesMax = 400_000 }
            }
            try fixture.apply(.leaseGrant(id: 1, ttlSeconds: 9))
            try fixture.transaction(
                TransactionRequest(
                    success: keys.map {
                        .put(PutRequest(key: $0, value: [1], lease: leased.contains($0) ? 1 : 0))
                    }))
            try fixture.apply(.leaseRevoke(id: 1))
            let rest = keys.filter { !leased.contains($0) && range.contains($0) }
            let response = try fixture.transaction(
                TransactionRequest(success: [
                    .range(RangeRequest(range, revision: 2)), .range(RangeRequest(range)),
                    .deleteRange(DeleteRangeRequest(range, wantsPrevious: true)),
                ]))
            let found: [[Bytes]] = response.responses.map {
                switch $0 {
                case .range(let range): range.keyValues.map(\.key)
                case .deleteRange(let deletion): deletion.previous.map(\.key)
                case .put, .transaction: []
                }
            }
            let request = WatchRequest(.all, startRevision: 3)
            let deleted = try events(fixture.keyspace, request, bytesMax: 1).events
            let isRead = found == [keys.filter(range.contains), rest, rest]
            let isDeleted = deleted.map(\.keyValue.key) == keys.filter(leased.contains) + rest
            #expect(isRead && isDeleted)
            try fixture.keyspace.sync()
            try ScrubberTests.scrub(fixture.keyspace)
            hashes.insert(fixture.keyspace.hash)
        }
        #expect(hashes.count == 1)
    }

    @Test func `A step of a compaction takes few long keys`() throws {
        let fixture = try Fixture()
        let head = String(repeating: "k", count: 450)
        try fixture.transaction(
            TransactionRequest(success: (0..<1000).map { .put("\(head)\($0)", "") }))
        try fixture.transaction(
            TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.all))]))
        _ = try fixture.compact(fixture.put("last", "")).get()
        var steps = 1
        while try fixture.keyspace.compactStep() { steps += 1 }
        #expect(steps == 4 && fixture.keyspace.fileUsage().bytesInUse < 100_000)
    }

    @Test func `The keys of a lease are listed only within the budget`() throws {
        let fixture = try Fixture { $0.budget = MemoryBudget(limitBytes: 0) }
        try fixture.apply(.leaseGrant(id: 1, ttlSeconds: 9))
        let tail = String(repeating: "k", count: 4000)
        try fixture.put("first", "", lease: 1)
        #expect(try fixture.keyspace.lease(1, keys: true).get().keys.count == 1)
        try fixture.transaction(
            TransactionRequest(success: (0..<4200).map { .put("\($0)\(tail)", "", lease: 1) }))
        #expect(throws: StoreError.tooManyRequests) {
            try fixture.keyspace.lease(1, keys: true).get().id
        }
    }

    @Test(arguments: [(8, 8000), (100, 6000), (450, 2000), (3600, 1000)], [1, 4])
    func `The reserve covers the deletion of all keys`(keys: (bytes: Int, count: Int), parts: Int)
        throws
    {
        let fixture = try Fixture { $0.buffer.changeBytesMax = 1 << 20 }
        try fixture.apply(.leaseGrant(id: 1, ttlSeconds: 9))
        let middle = String(repeating: "k", count: keys.bytes - 7)
        try fixture.transaction(
            TransactionRequest(
                success: (0..<keys.count).map {
                    .put("\($0 % parts)\(middle)\(100_000 + $0)", "", lease: 1)
                }))
        let end = fixture.keyspace.fileUsage().bytes + Int64(fixture.keyspace.deletionReserve())
        for part in 0..<parts {
            let deletion = Command.transaction(
                TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.prefix("\(part)")))]))
            let estimate = fixture.keyspace.growthBytes(of: deletion, limit: .max)
            #expect(fixture.keyspace.fileUsage().bytesInUse + estimate <= end)
            try fixture.apply(deletion)
            #expect(fixture.keyspace.fileUsage().bytes <= end)
        }
        #expect(fixture.keyspace.deletionReserve() == 0)
    }

    /// Nearly every revision has a key of its own, so the watcher of all keys walks the records.
    @Test(arguments: 0..<6)
    func `The history of a range is that of all keys, filtered`(seed: Int) throws {
        let fixture = try Fixture {
            $0.watchedCommitBytesMax = 2000
            $0.buffer.defersCommits = seed % 3 > 0
        }
        var operations = RandomOperations(random: SeededRandom(seed: UInt64(seed)))
        var model = Model()
        for step in 0..<200 {
            model.revision = fixture.keyspace.revision
            var commit = operations.commit(model)
            commit.guards = []
            commit.mutations += (0..<operations.random.below(60)).map { .put("n\(step)/\($0)", "") }
            let transaction = operations.transaction(model)
            try fixture.apply(.commit(commit))
            try fixture.apply(.transaction(transaction))
            if step == 20 { _ = try fixture.compact(operations.revision(model)) }
        }
        var count = 0
        let first = max(1, fixture.keyspace.compactRevision)
        for start in [first, first + 1, first + Int64(operations.random.below(2000))] {
            var request = WatchRequest(
                .all, startRevision: start, wantsPrevious: true, excludesPuts: seed == 0)
            let all = try events(fixture.keyspace, request, bytesMax: 1 << 20).events
            for _ in 0..<5 {
                request.range = operations.range()
                let found = try events(
                    fixture.keyspace, request, bytesMax: 1 << operations.random.below(22),
                    takesPages: operations.random.chance(1, in: 2))
                let isSame = found.events == all.filter { request.range.contains($0.keyValue.key) }
                #expect(isSame)
                count += found.events.count
            }
        }
        #expect(count > 100)
    }

    /// A walk over the records would answer after 4,096 of them.
    @Test func `The changes of other keys do not divide the history of a range`() throws {
        let fixture = try Fixture()
        try fixture.put("a1", "1")
        for part in 0..<5 {
            _ = try fixture.commit(
                CommitRequest(mutations: (0..<1000).map { .put("b\(part)/\($0)", "") }))
        }
        try fixture.delete("a1")
        try fixture.put("a2", "2")
        try fixture.put("c", "")
        let watch = fixture.keyspace.watch(WatchRequest(.prefix("a"), startRevision: 2))
        let listener = Listener(watch)
        listener.pull()
        #expect(listener.text == "+a1@2 -a1@5003 +a2@5004 |5005")
    }

    @Test(arguments: 0..<8)
    func `The history of one key is that of a range around it`(seed: Int) throws {
        let (fixture, keys) = try filled(seed: seed) { if seed % 2 == 1 { $0.packing = .eager } }
        try fixture.keyspace.packStep()
        var random = SeededRandom(seed: UInt64(seed))
        let first = max(1, fixture.keyspace.compactRevision)
        var count = 0
        for key in keys.sorted(by: isOrderedBefore) {
            let later = first + Int64(random.below(Int(fixture.keyspace.revision - first) + 1))
            for start in [first, first + 1, later] {
                var request = WatchRequest(
                    .key(key), startRevision: start, wantsPrevious: true,
                    excludesPuts: random.chance(1, in: 4))
                let indexed = try events(fixture.keyspace, request, bytesMax: random.below(900))
                request.range.end = .before(key + [0])
                #expect(try indexed.events == events(fixture.keyspace, request, bytesMax: 1).events)
                count += indexed.events.count
            }
        }
        #expect(count > 50)
    }

    /// Either the changes that a step reads are large, or those that it erases.
    @Test(arguments: [true, false])
    func `A step of a compaction takes few large records`(areDeleted: Bool) throws {
        let fixture = try Fixture()
        let value = String(repeating: "x", count: 200_000)
        for number in 0..<20 { try fixture.put("k\(number)", value) }
        if areDeleted {
            _ = try fixture.compact(fixture.keyspace.revision).get()
            while try fixture.keyspace.compactStep() {}
            for number in 0..<20 { try fixture.delete("k\(number)") }
        }
        try fixture.put("last", "")
        let before = fixture.keyspace.fileUsage().bytesInUse
        _ = try fixture.compact(fixture.keyspace.revision).get()
        var steps = 1
        while try fixture.keyspace.compactStep(records: 50) { steps += 1 }
        #expect((20...22).contains(steps))
        #expect((fixture.keyspace.fileUsage().bytesInUse < before / 10) == areDeleted)
        try ScrubberTests.scrub(fixture.keyspace)
    }

    @Test func `The changes of other keys do not divide the history of one key`() throws {
        let fixture = try Fixture()
        try fixture.put("a", "1")
        try fixture.transaction(TransactionRequest(success: (0..<5000).map { .put("b\($0)", "") }))
        try fixture.delete("a")
        try fixture.put("a", "2")
        let listener = Listener(fixture.keyspace.watch(WatchRequest(.key("a"), startRevision: 1)))
        listener.pull()
        #expect(listener.text == "+a@2 -a@4 +a@5 |5")
    }

    @Test(arguments: 0..<8)
    func `Commits in pages have the events of whole ones`(seed: Int) throws {
        let (fixture, _) = try filled(seed: seed) { $0.watchedCommitBytesMax = 300 }
        let request = WatchRequest(
            .all, startRevision: max(1, fixture.keyspace.compactRevision), wantsPrevious: true,
            excludesPuts: seed == 0)
        let whole = try events(fixture.keyspace, request, bytesMax: 1 << 20)
        let paged = try events(fixture.keyspace, request, bytesMax: seed * 400, takesPages: true)
        #expect(paged.events == whole.events)
        #expect(paged.large > 0)
    }

    @Test func `A watcher beside a dropped commit misses nothing when that is compacted`() throws {
        let fixture = try Fixture { $0.recentEventBytesMax = 500 }
        for key in ["a1", "a2", "a3"] { try fixture.put(key, key) }
        let listener = Listener(fixture.keyspace.watch(WatchRequest(.prefix("m"))))
        listener.pull()
        let commands: [Command] = [
            .transaction(TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.all))])),
            .transaction(TransactionRequest(success: [.put("z", "")])), .compact(6),
        ]
        _ = try fixture.keyspace.apply(
            zip(4..., commands).map { AppliedEntry(index: $0, term: 1, command: $1) })
        try fixture.put("m", "")
        #expect(listener.text == "+m@7 |7")
    }

    @Test func `Waiting watchers get the events that were too many to keep`() throws {
        let fixture = try Fixture { $0.recentEventBytesMax = 500 }
        for key in ["b", "c", "d", "e"] { try fixture.put(key, key) }
        let ranges: [KeyRange] = [.key("a"), .key("b"), .prefix("e"), .prefix("f"), .all]
        let listeners = ranges.map {
            Listener(fixture.keyspace.watch(WatchRequest($0, wantsPrevious: true)))
        }
        for listener in listeners { listener.pull() }
        try fixture.transaction(
            TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.all))]))
        try fixture.put("a", "")
        #expect(
            listeners.map(\.text) == [
                "+a@7 |7", "-b(b)@6 |6", "-e(e)@6 |6", "", "-b(b)@6 -c(c)@6 -d(d)@6 -e(e)@6 |6",
            ])
    }
}
