import Basics
import Dispatch
import Keyspace
import Replica
import ReplicaCore
import TestSupport
import Testing

@Suite struct SnapshotFeedTests {
    private let scratch = TemporaryDirectory()
    private let directory: ReplicaDirectory
    private let keyspace: Keyspace
    private let whole: Bytes

    init() throws {
        directory = ReplicaDirectory(scratch.path + "/replica")
        try directory.prepare()
        keyspace = try Keyspace.open(directory: scratch.path)
        var random = SeededRandom(seed: 1)
        let put = PutRequest(key: [1], value: (0..<600_000).map { _ in UInt8(random.below(256)) })
        let command = Command.transaction(TransactionRequest(success: [.put(put)]))
        _ = try keyspace.apply([AppliedEntry(index: 1, term: 1, command: command)])
        try SnapshotFile.save(keyspace.snapshot(clusterID: 1), to: scratch.path + "/plain")
        whole = try scratch.read("plain")
    }

    private func feed(
        _ point: SnapshotResumePoint = .nothing, afterFrame: @escaping @Sendable () -> Void = {}
    ) -> SnapshotFeed {
        SnapshotFeed { [keyspace, directory] written throws(ReplicaFailure) in
            try SnapshotSource.choose(
                keyspace, in: directory, clusterID: 1, resuming: point, oldest: 0
            ) {
                written($0)
                afterFrame()
            }
        }
    }

    private func rest(_ feed: SnapshotFeed) throws -> Bytes {
        defer { feed.end() }
        var bytes = Bytes()
        while let chunk = try feed.next() { bytes += chunk }
        return bytes
    }

    @Test func bytesAreReadBeforeTheFileIsComplete() throws {
        let gate = DispatchSemaphore(value: 0)
        let feed = feed {
            _ = gate.wait(timeout: .now() + 120)
            gate.signal()
        }
        #expect(try feed.begin(resuming: .nothing).offset == 0)
        let first = try #require(try feed.next())
        #expect(try directory.snapshotIndexes().isEmpty)
        gate.signal()
        #expect(try first + rest(feed) == whole)
    }

    @Test(arguments: [false, true]) func aTransferThatBrokeOffResumes(losesFile: Bool) throws {
        let broken = feed()
        var point = try broken.begin(resuming: .nothing)
        broken.end()
        if losesFile {
            try FileSystem.remove(directory.snapshot(index: 1))
        } else {
            _ = try keyspace.apply([AppliedEntry(index: 2, term: 1, command: .nothing)])
        }
        point.offset = 400_000
        let again = feed(point)
        #expect(try again.begin(resuming: point) == point)
        #expect(try rest(again) == Bytes(whole[400_000...]))
    }

    @Test func aWriterThatFailsIsNoEndOfFile() {
        let feed = feed { [keyspace] in keyspace.stop() }
        #expect(throws: ReplicaFailure.self) { try rest(feed) }
        #expect(TemporaryDirectory.entries(directory.snapshots).isEmpty)
    }
}
