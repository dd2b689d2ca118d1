import Basics
import Glibc
import Testing
import WriteAheadLog

/// Files on a disk, which are written ahead of what is written.
@Suite struct DirectoryLogFilesTests {
    private let path = "/var/tmp/martlet-log-files-\(getpid())"

    /// As a log does: from the start on, with sectors near the start written again now and then.
    @Test(arguments: [true, false])
    func `What is written ahead is never what was written`(writesDirectly: Bool) throws {
        let path = path + "-\(writesDirectly)"
        try #require(unsafe mkdir(path, 0o700) == 0)
        defer { unsafe rmdir(path) }
        let files = DirectoryLogFiles(path: path, writesDirectly: writesDirectly)
        let file = try files.create("a")
        // It reads through the page cache, as whoever follows a running log does.
        let reader = try files.open("a")
        defer { try? files.remove("a") }
        var random = SeededRandom(seed: 1)
        for round in 0..<3 {
            // The first time it grows; then it is used again.
            if round > 0 { try file.reuse() }
            var expected = Bytes()
            var reserved: UInt64 = 65_536
            while expected.count < 1_500_000 {
                let sectors = 1 + random.below(random.chance(1, in: 2) ? 8 : 400)
                let bytes = Bytes(repeating: UInt8(1 + random.below(255)), count: 512 * sectors)
                while reserved < expected.count + bytes.count { reserved *= 2 }
                try file.reserve(reserved)
                try file.write(bytes, at: UInt64(expected.count))
                expected += bytes
                if random.chance(1, in: 4) {
                    let vote = Bytes(repeating: UInt8(random.below(256)), count: 512)
                    try file.write(vote, at: 0)
                    expected.replaceSubrange(0..<512, with: vote)
                }
                if random.chance(1, in: 4) { try file.sync() }
                let isSeen = try reader.read(at: 0, count: expected.count + 9_000).starts(
                    with: expected)
                #expect(isSeen)
            }
            #expect(try file.read(at: 0, count: expected.count) == expected)
        }
        file.close()
    }

    /// A disk with larger sectors refuses the log's writes in the same way.
    @Test func `A write that cannot be direct goes through the page cache`() throws {
        let path = path + "-odd"
        try #require(unsafe mkdir(path, 0o700) == 0)
        defer { unsafe rmdir(path) }
        let files = DirectoryLogFiles(path: path)
        let file = try files.create("a")
        defer { try? files.remove("a") }
        var expected = Bytes()
        for count in [512, 100, 412, 4096] {
            let bytes = Bytes(repeating: UInt8(count % 251), count: count)
            try file.write(bytes, at: UInt64(expected.count))
            try file.sync()
            expected += bytes
        }
        #expect(try file.read(at: 0, count: 9_000) == expected)
    }
}
