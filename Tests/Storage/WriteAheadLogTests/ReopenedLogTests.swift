import Basics
import Glibc
import Raft
import Testing
import WriteAheadLog

struct ReopenedLogTests {
    private func withDisk(_ name: String, _ body: (DirectoryLogFiles) throws -> Void) throws {
        let path = "/dev/shm/martlet-reopened-\(getpid())-\(name)"
        try #require(unsafe mkdir(path, 0o700) == 0)
        let files = DirectoryLogFiles(path: path)
        defer {
            for file in (try? files.names()) ?? [] { try? files.remove(file) }
            unsafe rmdir(path)
        }
        try body(files)
    }

    @Test func zerosAreStillWrittenAhead() throws {
        try withDisk("zeros") { disk in
            let options = WriteAheadLog.Options()
            try WriteAheadLog.open(disk, clusterID: cluster, options: options).log.close()
            let (log, _) = try WriteAheadLog.open(disk, clusterID: cluster, options: options)
            let segment = try disk.open(disk.names()[0])
            try segment.write([7], at: 200_000)
            try log.append(entries: [entry(1)])
            try log.sync()
            let ahead = try segment.read(at: 200_000, count: 1)
            #expect(ahead == [0])
        }
    }

    /// Files in memory get no zeros ahead.
    @Test(arguments: [1, 2, 3] as [UInt64]) func theZerosReplaceNothing(seed: UInt64) throws {
        try withDisk("\(seed)") { disk in
            let memory = MemoryLogFiles()
            for files in [disk, memory] as [any LogFiles] {
                var random = SeededRandom(seed: seed)
                var written: [Entry] = []
                for term in 1...20 as ClosedRange<UInt64> {
                    let (log, recovered) = try reopen(files, segmentBytes: 400_000)
                    #expect(recovered.entries == written)
                    for _ in 0..<random.below(6) {
                        let bytes = random.below(2) == 0 ? 100 : random.below(60_000)
                        let next = entry(UInt64(written.count + 1), term: term, bytes: bytes)
                        let state = HardState(term: term, vote: 1, commit: 0)
                        try log.append(hardState: state, entries: [next])
                        try log.sync()
                        written.append(next)
                    }
                    log.close()
                }
            }
            for name in try memory.names() {
                let stored = try disk.open(name).read(at: 0, count: 1 << 20)
                let isSame = try memory.content(of: name) == stored
                #expect(isSame, "\(name)")
            }
        }
    }
}
