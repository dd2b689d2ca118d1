import Basics
import Disks
import Glibc
import Host
import TestSupport
import Testing

/// Claims on a real file system. They are large, and nothing is written for them.
@Suite struct DiskClaimTests {
    private let host = TemporaryDirectory()
    private let free: UInt64

    init() throws {
        free = try DiskSpace(at: host.path).freeBytes
        try host.makeDirectory("node-1")
        try evict(below: free / 4)
    }

    private func evict(below bytes: UInt64) throws {
        var node = NodeDisks(directory: host.path + "/node-1")
        node.node.bytes = [Threshold(amount: Int64(clamping: bytes))]
        try node.save()
    }

    private func claim(_ work: DiskWork = .backup) throws -> DiskClaim {
        try DiskClaim(work, in: host.path, host: host.path)
    }

    @Test func whatOthersAreAboutToWriteIsNotFree() throws {
        let others = try (0..<8).map { _ in try claim() }
        for other in others { try other.take(free / 20) }
        let last = try claim()
        let shortage = #expect(throws: DiskShortage.self) { try last.take(free / 2) }
        #expect(shortage?.description.contains("other work is writing") == true)
        #expect(last.wasRefused)
        // The refused step holds nothing back.
        try claim().take(free / 5)
        for other in others[..<4] { other.settle() }
        for other in others[4...] { other.release() }
        try last.take(free / 2)
    }

    @Test func anotherDataDirectoryHasItsOwnClaims() throws {
        let other = TemporaryDirectory()
        let first = try DiskClaim(.backup, in: other.path, host: other.path)
        try first.take(free / 2)
        try claim().take(free / 2)
        first.release()
    }

    @Test func theThresholdsOfAnAgentThatStartsLaterCount() throws {
        let room = try claim()
        try room.take(1)
        try evict(below: .max)
        #expect(throws: DiskShortage.self) { try room.take(8 << 20) }
        try claim(.catchingUp).take(8 << 20)
    }

    @Test func thresholdsAreSavedAndDefaultWhereNoneAre() throws {
        try host.makeDirectory("node")
        var node = NodeDisks(directory: host.path + "/node")
        #expect(try NodeDisks(savedIn: node.directory) == node)
        node.imageDirectory = "/images"
        node.node = .init(bytes: [.diskBytes, Threshold(percent: 7.5)], files: [])
        node.images = .init(bytes: [], files: [Threshold(amount: 3)])
        try node.save()
        #expect(try NodeDisks(savedIn: node.directory) == node)
    }

    @Test func unreadableThresholdsStopOnlyOptionalWork() throws {
        try host.write("node-1/disk-thresholds", [])
        let shortage = #expect(throws: DiskShortage.self) { try claim().take(1) }
        #expect(shortage?.description.contains("node-1/disk-thresholds") == true)
        try claim(.logSnapshot).take(1)
    }

    @Test func theBudgetHasWhatIsOnItsFileSystem() throws {
        let disks = HostDisks(directory: host.path)
        #expect(try !disks.budget(at: host.path).holdsReplica)
        for name in ["replica-2", "node-1/storage", "node-1/storage/.trash"] {
            try host.makeDirectory(name)
        }
        let own = try disks.budget(at: host.path)
        #expect(own.holdsReplica && own.holdsTrash && !own.byteThresholds.isEmpty)
        let other = try disks.budget(at: "/proc")
        #expect(!other.holdsReplica && !other.holdsTrash && other.byteThresholds.isEmpty)
    }

    @Test func aFileThatAnotherProgramUsesIsGivenUp() throws {
        try host.write("copy", [1, 2, 3])
        let path = host.path + "/copy"
        let room = try claim()
        try room.take(3)
        #expect(try room.givingUp(path) { try Files.read(path) } == [1, 2, 3])
        let required = try claim(.catchingUp)
        #expect(throws: DiskShortage.self) {
            try room.givingUp(path) {
                try required.take(free / 20 * 17)
                for _ in 0..<3_000 where try !Files.read(path).isEmpty { usleep(10_000) }
            }
        }
        #expect(try Files.read(path).isEmpty)
        required.release()
    }
}
