import Glibc
import Host
import Testing

struct DirectoryLockTests {
    @Test func `A lock has one holder until it is released`() async throws {
        let path = "/tmp/martlet-lock-\(UInt64.random(in: 0 ... .max))"
        defer { Files.remove(path) }
        try await onThread {
            let first = try DirectoryLock(path: path)
            #expect(throws: HostError.self) { try DirectoryLock(path: path) }
            #expect(try DirectoryLock(path: path, waitingMilliseconds: 30) == nil)
            let thread = OSThread.start("release") { first.release() }
            try #require(try DirectoryLock(path: path, waitingMilliseconds: 60_000)).release()
            thread.join()
        }
    }

    @Test func `A file that cannot be opened is not taken for a held lock`() {
        let error = #expect(throws: FileError.self) {
            try DirectoryLock(path: "/dev/null/lock", waitingMilliseconds: 0)
        }
        #expect(error?.code == ENOTDIR)
    }
}
