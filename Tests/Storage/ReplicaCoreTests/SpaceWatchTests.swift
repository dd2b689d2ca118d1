import Basics
import Disks
import Glibc
import Keyspace
import KeyspaceInspection
import ReplicaCore
import Testing

/// The room that a keyspace file takes and leaves, of a replica whose disk has more of it than the
/// file has addresses, as under `ulimit -v`.
@Suite struct SpaceWatchTests {
    private let fixture: CoreFixture

    init() throws {
        fixture = try CoreFixture(voters: 1) {
            ($0.keyspace.mapBytes, $0.commitMilliseconds) = (16 << 20, 0)
        }
        fixture.environment.disk = DiskSpace(freeBytes: 1 << 40, totalBytes: 1 << 40)
        try fixture.step()
    }

    /// Takes a tick, and answers why the command was refused.
    private func refusal(_ command: Command) throws -> StoreError? {
        fixture.now = fixture.now.advanced(milliseconds: 50)
        let answer = try fixture.propose(command).withLock { $0 }
        guard case .failure(let error) = try #require(answer) else { return nil }
        return error
    }

    private func put(_ number: Int, bytes: Int = 100_000) -> Command {
        let key = Bytes("key-\(number)".utf8)
        let put = PutRequest(key: key, value: Bytes(repeating: 7, count: bytes))
        return .transaction(TransactionRequest(success: [.put(put)]))
    }

    @Test func aFullMapIsAnAlarmAndNotTheEnd() throws {
        defer { fixture.end() }
        var count = 0
        var error: StoreError?
        while error == nil, count < 1000 {
            error = try refusal(put(count))
            count += 1
        }
        #expect(error == .noSpace)
        // An eighth is left for what makes room.
        #expect((120..<160).contains(count))
        #expect(fixture.environment.status.alarms.map(\.kind) == [.noSpace])
        let delete = DeleteRangeRequest(.all)
        #expect(
            try refusal(.transaction(TransactionRequest(success: [.deleteRange(delete)]))) == nil)
        #expect(try refusal(.compact(Int64(count + 1))) == nil)
        try waitForNoAlarm()
        #expect(try refusal(put(count)) == nil)
    }

    /// What a snapshot releases becomes spare segments, which may be all that keeps the alarm on.
    @Test func aShortLogGivesBackItsSparesWithoutASnapshot() throws {
        defer { fixture.end() }
        try fixture.tick(200)
        #expect(fixture.environment.shrinks == 0)
        fixture.environment.disk = DiskSpace(freeBytes: 3 << 20, totalBytes: 64 << 20)
        try fixture.tick(150)
        #expect(fixture.environment.status.alarms.map(\.kind) == [.noSpace])
        #expect(fixture.environment.shrinks == 2)
        #expect(fixture.environment.savedSnapshots == 0)
    }

    private func waitForNoAlarm() throws {
        for _ in 0..<100 where !fixture.environment.status.alarms.isEmpty {
            fixture.now = fixture.now.advanced(milliseconds: 50)
            try fixture.step()
        }
    }

    // Exit tests can capture values since Swift 6.3.
    #if compiler(>=6.3)
        /// A `martlet-dump` that was killed. Nothing that becomes free from then on is used again
        /// until it is forgotten.
        private func leaveReader() async {
            await #expect(processExitsWith: .signal(SIGKILL)) {
                [path = fixture.keyspacePath as String] in
                let stream = try KeyspaceInspector(directory: path).snapshot(clusterID: 7)
                kill(getpid(), SIGKILL)
                _ = try stream.next()
            }
        }

        private func letAMinutePass() throws {
            for _ in 0..<1200 {
                fixture.now = fixture.now.advanced(milliseconds: 50)
                try fixture.step()
            }
        }

        /// The file grows to the end of its map with next to nothing in it.
        ///
        /// Large puts come between two looks at it.
        @Test(arguments: [10, 700_000])
        func aMapThatAReaderHoldsIsAnAlarmAndNotTheEnd(bytes: Int) async throws {
            defer { fixture.end() }
            let keyspace = try #require(fixture.environment.keyspace)
            func refusalWhileRead() throws -> StoreError? {
                for _ in 0..<5000 {
                    if let error = try refusal(put(0, bytes: bytes)) { return error }
                    _ = try refusal(.compact(keyspace.revision))
                }
                return nil
            }
            await leaveReader()
            #expect(try refusalWhileRead() == .noSpace)
            #expect(keyspace.fileUsage().bytesInUse < 4 << 20)
            try letAMinutePass()
            try waitForNoAlarm()
            #expect(try refusal(put(0, bytes: 10)) == nil)
        }

        /// What it was reading would not be used again, ever.
        @Test func aDeadReaderIsForgottenWithinAMinute() async throws {
            defer { fixture.end() }
            let keyspace = try #require(fixture.environment.keyspace)
            func growth() throws -> Int64 {
                let before = keyspace.fileUsage().bytes
                for _ in 0..<100 { #expect(try refusal(put(0, bytes: 10)) == nil) }
                return keyspace.fileUsage().bytes - before
            }
            _ = try growth()
            await leaveReader()
            #expect(try growth() > 1 << 20)
            try letAMinutePass()
            #expect(try growth() < 1 << 18)
        }
    #endif
}
