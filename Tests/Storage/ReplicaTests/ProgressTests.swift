import Basics
import Replica
import ReplicaCore
import Testing

@Suite(.timeLimit(.minutes(10))) struct ProgressTests {
    @Test(arguments: [
        (UInt64(1), "rebuilding from a snapshot: 0 of 0 MiB"),
        (1 << 30, "rebuilding from its log: entry 64"),
    ])
    func aRebuildShowsHowFarItIs(snapshotLogBytes: UInt64, text: String) async throws {
        let cluster = try TestCluster(1)
        cluster.adjust = { $0.snapshotLogBytes = snapshotLogBytes }
        try cluster.startAll()
        let directory = ReplicaDirectory(cluster.directory(0))
        for _ in 0..<70 {
            try await cluster.mustPut(0, "key", String(repeating: "v", count: 9_000))
        }
        try await eventually("a snapshot") {
            snapshotLogBytes > 1 || (try? directory.snapshotIndexes())?.isEmpty == false
        }
        cluster.stop(0)
        try FileSystem.removeTree(directory.keyspace)
        // The log is opened after each stage.
        let seen = Locked<[String?]>([])
        cluster.adjust = { configuration in
            let (progress, makeFiles) = (
                configuration.progress, configuration.settings.makeLogFiles
            )
            configuration.settings.makeLogFiles = { path in
                seen.withLock { $0.append(progress.text) }
                return makeFiles(path)
            }
        }
        try cluster.start(0)
        #expect(seen.withLock { $0 }.contains(text))
        #expect(cluster.replicas[0]?.reporter.progress == nil)
        try await cluster.end()
    }
}
