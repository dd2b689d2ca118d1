import Backup
import Basics
import Host
import HostFiles
import TestSupport
import Testing
import VolumeCopies

@Suite struct VolumeStagerTests {
    private let folder: TemporaryDirectory = TemporaryDirectory()
    private let stager: VolumeStager
    private let storage: String
    private var archive: Bytes = []

    init() throws {
        stager = VolumeStager(DataDirectory(folder.path), node: "node-1")
        storage = folder.path + "/node-1/storage"
        try folder.makeDirectory("old")
        try folder.write("old/rows", Bytes(repeating: 7, count: 5_000))
        let writer = TarWriter(try LiveTree(folder: folder.path, name: "old").next)
        while let piece = try writer.next() { archive += piece }
    }

    private func stage(_ bytes: Bytes) throws {
        var rest: Bytes? = bytes
        let omitted = try stager.stage("new") { rest.take() }
        #expect(omitted == nil)
    }

    @Test func `An archive that breaks off leaves nothing`() throws {
        defer { folder.remove() }
        var random = SeededRandom(seed: 1)
        for _ in 0..<30 {
            let cut = Bytes(archive.prefix(Int.random(in: 0..<archive.count - 512, using: &random)))
            #expect(throws: BackupError.self) { try stage(cut) }
            #expect(try Files.entries(storage + "/.staged") == [])
        }
    }

    @Test func `A staged volume is never overwritten, and goes to the trash if nobody asks`() throws
    {
        defer { folder.remove() }
        try stage(archive)
        #expect(throws: HostError.self) { try stage(archive) }
        try Files.makeDirectories(storage + "/.staged/.left-by-a-killed-agent")
        let start = MonotonicTime(nanoseconds: 0)
        try stager.sweep(now: start)
        try stager.sweep(now: start.advanced(milliseconds: 299_000))
        #expect(try Files.entries(storage + "/.staged") == ["new"])
        try stager.sweep(now: start.advanced(milliseconds: 301_000))
        #expect(try Files.entries(storage + "/.staged") == [])
        let time = try #require(try Files.entries(storage + "/.trash").first)
        #expect(try Files.read("\(storage)/.trash/\(time)/new/rows") == folder.read("old/rows"))
    }
}
