import Backup
import Basics
import Glibc
import Host
import TestSupport
import Testing

@Suite final class MirrorTests {
    private let folder: TemporaryDirectory = TemporaryDirectory()
    private let receiver: MirrorReceiver
    private var ledger: MirrorLedger?
    private var passes: Int = 0

    init() throws {
        for name in ["volume", "volume/a", "pool", "copy"] { try folder.makeDirectory(name) }
        receiver = try MirrorReceiver(pool: folder.path + "/pool", digest: Self.digest)
    }

    deinit { folder.remove() }

    private static func digest(_ block: Bytes) -> Bytes {
        Bytes("\(block.count) \(CRC32C.checksum(block))".utf8)
    }

    /// Returns the bytes sent. With `isLater`, all files count as long unchanged.
    @discardableResult
    private func pass(
        isLast: Bool = false, isLater: Bool = false, meanwhile: @escaping () throws -> Void = {}
    ) throws -> Int {
        let (earlier, next) = (ledger, try MirrorLedger(in: folder.path))
        var batches: ArraySlice<Bytes> = []
        (ledger, passes) = (next, passes + 1)
        let sender = MirrorSender(pass: passes, isLast: isLast, digest: Self.digest) {
            try earlier?.next()
        } emit: { changes, notes, _ in
            batches.append(changes)
            try next.append(notes)
            try meanwhile()
        }
        try sender.send(folder: folder.path, name: "volume") {
            WallTime(seconds: isLater ? 1 << 36 : 0)
        }
        let sent = batches.reduce(0) { $0 + $1.count }
        try receiver.receive({ batches.popFirst() }, into: folder.path + "/copy")
        return sent
    }

    private func write(_ name: String, _ value: UInt8, count: Int, at offset: Int = 0) {
        let file = unsafe open("\(folder.path)/\(name)", O_WRONLY | O_CREAT | O_NOFOLLOW, 0o640)
        guard file >= 0 else { return }
        _ = unsafe pwrite(file, Bytes(repeating: value, count: count), count, offset)
        close(file)
    }

    /// GNU tar is the judge of contents, links, modes and times.
    private func expectSameTrees() throws {
        let sums = try [folder.path, folder.path + "/copy"].map {
            try HostProgram.output(
                "sh", ["-ec", "cd \($0); tar --sort=name -cf all.tar volume; cksum all.tar"],
                within: HostProgram.bulkDeadline)
        }
        #expect(sums[0] == sums[1])
        #expect(try Files.entries(folder.path + "/pool") == [])
    }

    @Test(arguments: UInt64(1)...12)
    func `The copy equals the tree, whatever changed between the passes`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let names = ["a/x", "a/y", "a.b", "b", "c"].map { "volume/" + $0 }
        for round in 1...4 {
            for _ in 0..<12 {
                let name = names[random.below(names.count)]
                let path = "\(folder.path)/\(name)"
                let other = "\(folder.path)/\(names[random.below(names.count)])"
                switch random.below(12) {
                case 0: unsafe unlink(path)
                case 1: unsafe rename(path, other)
                case 2: _ = unsafe link(path, other)
                case 3: _ = unsafe symlink("nowhere", path)
                case 4: unsafe chmod(path, 0o751)
                case 5, 6: _ = unsafe truncate(path, random.below(2) * random.below(400_000))
                default:
                    let (count, offset) = (random.below(80_000), random.below(300_000))
                    write(name, UInt8(random.below(4)), count: count, at: offset)
                }
            }
            try pass(isLast: round == 4)
        }
        try expectSameTrees()
    }

    @Test(arguments: [false, true])
    func `A later pass sends only the blocks that changed`(isLater: Bool) throws {
        for name in ["volume/a/x", "volume/a.b"] { write(name, 1, count: 1_000_000) }
        #expect(try pass(isLater: isLater) > 2_000_000)
        #expect(try pass(isLater: isLater) < 5_000)
        write("volume/a.b", 2, count: 10, at: 999_995)
        #expect(try pass(isLast: true) < 20_000)
        try expectSameTrees()
    }

    @Test func `A damaged copy is an error`() throws {
        write("volume/b", 1, count: 100_000)
        try pass()
        write("pool/1-1", 2, count: 1, at: 70_000)
        let error = #expect(throws: BackupError.self) { try self.pass(isLast: true) }
        #expect(error.map { "\($0)" }?.contains("volume/b differs at byte 65536") == true)
    }

    @Test func `A write during the last pass is an error`() {
        #expect(throws: BackupError.self) {
            try self.pass(isLast: true) { self.write("volume/b", 1, count: 1) }
        }
    }
}
