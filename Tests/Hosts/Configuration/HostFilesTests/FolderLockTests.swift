import Basics
import Host
import HostFiles
import TestSupport
import Testing

struct FolderLockTests {
    @Test func aReaderNeverSeesHalfAPair() async throws {
        let folder = TemporaryDirectory()
        let paths = ["a.crt", "a.key"].map { folder.path + "/" + $0 }
        @Sendable func replace(_ number: Int) throws {
            try FolderLock.replacing(paths[1]) {
                for path in paths { try Files.replace(path, with: Bytes("\(number)".utf8)) }
            }
        }
        try replace(0)
        async let written: Void = onThread { for number in 1...300 { try replace(number) } }
        let mixed = try await onThread {
            try (1...300).count { _ in
                try Set(FolderLock.reading(paths[1]) { try paths.map { try Files.load($0) } }).count
                    > 1
            }
        }
        try await written
        #expect(mixed == 0)
    }
}
