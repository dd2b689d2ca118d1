import Basics
import Documents
import Glibc
import Host
import HostFiles
import TestSupport
import Testing

struct StateFileTests {
    private let scratch = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    private func read(_ name: String) throws {
        switch name {
        case "cluster.json": _ = try directory.layOutNew(ClusterShape())
        default: _ = try directory.load().joined
        }
    }

    @Test(
        arguments: ["cluster.json", "host.json"],
        [
            "", "{", "[]", "{}", #"{"format":2,"network":1}"#, #"{"format":99}"#, "folder", "link",
            "loop",
            "pipe",
        ])
    func anUnreadableFileIsNamedAndKept(name: String, damage: String) throws {
        let path = "\(scratch.path)/\(name)"
        switch damage {
        case "folder": try Files.makeDirectories(path)
        case "link": try Files.symbolicLink(path, to: "nowhere")
        case "loop": try Files.symbolicLink(path, to: name)
        case "pipe": _ = unsafe mkfifo(path, 0o600)
        default: try Files.write(Bytes(damage.utf8), to: path)
        }
        let before = Files.identity(path)
        let error = #expect(throws: HostError.self) { try read(name) }
        #expect(error?.message.contains(path) == true)
        #expect(Files.identity(path) == before)
        Files.remove(path)
        try read(name)
    }

    @Test func aFileBehindADanglingLinkIsNotAbsent() throws {
        let path = scratch.path + "/pki/deep/key"
        #expect(try StateFile(text: path).get() == nil)
        try Files.symbolicLink(scratch.path + "/pki", to: "disk")
        #expect(throws: HostError.self) { try StateFile(text: path).get() }
        try Files.makeDirectories(scratch.path + "/disk/deep")
        #expect(try StateFile(text: path).get() == nil)
        try Files.write(Bytes("x".utf8), to: path)
        #expect(try StateFile(text: path).get() == "x")
    }

    @Test(arguments: UInt64(1)...30)
    func aLayoutIsReadAsWrittenOrRefused(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let shape = ClusterShape(
            replicaCount: .random(in: 1...5, using: &random),
            nodeCount: .random(in: 0...4, using: &random), isStoreOnly: .random(using: &random))
        let layout = ClusterLayout.new(shape, random: &random)
        let whole = layout.json.bytes()
        try Files.write(whole, to: directory.layoutPath)
        #expect(try directory.load().layout == layout)
        let keys = ["nodes", "storeOnly", "plaintext", "bootstrapped", "restored", "externalStore"]
        let values: [JSON] = [7, "true", [1], [:]]
        var mistyped = layout.json
        mistyped[keys[Int(seed) % keys.count]] = values.randomElement(using: &random)
        let cut = Bytes(whole.prefix(Int.random(in: 0..<whole.count, using: &random)))
        for damaged in [cut, mistyped.bytes()] {
            try Files.write(damaged, to: directory.layoutPath)
            #expect(throws: HostError.self) { try directory.load().layout }
        }
    }
}
