import AgentCore
import Basics
import Documents
import DriverClient
import Glibc
import Host
import PodRuntime
import Resources
import Testing
import Volumes

/// A link to itself stands for a file that cannot be read, because root can read all others.
final class UnreadableFilesTests {
    private struct Note: LedgerEntry {
        let json: JSON
        init(_ json: JSON) { self.json = json }
    }

    private let root = "/tmp/martlet-unreadable-\(UInt64.random(in: .min ... .max))"

    init() throws { try Files.makeDirectories(root) }

    deinit { Files.remove(root) }

    private func spoil(_ name: String) throws {
        Files.remove(root + "/" + name)
        try Files.symbolicLink(root + "/" + name, to: root + "/" + name)
    }

    @Test func `A pod's records are missing, or an error`() throws {
        let pod = PodDirectory(path: root)
        #expect(try pod.load() == nil)
        #expect(try pod.containers(isAlive: true).isEmpty)
        #expect(try pod.mountedImages().isEmpty)
        for name in ["sandbox.json", "containers", "image-volumes", "volumes"] { try spoil(name) }
        #expect(throws: FileError.self) { try pod.load() }
        #expect(throws: FileError.self) { try pod.containers(isAlive: true) }
        #expect(throws: FileError.self) { try pod.mountedImages() }
        #expect(throws: FileError.self) { try pod.remove() }
        #expect(Files.isDirectory(root))
    }

    @Test func `The start of a run-once container is recorded, or an error`() throws {
        let pod = PodDirectory(path: root + "/pods/u")
        #expect(try pod.begun().isEmpty)
        for name in ["init", "main", "main"] { try pod.markBegun(name) }
        #expect(try pod.begun() == ["init", "main"])
        for id in ["a0", "a1"] { try pod.markStopping("a", id: id, .unhealthy) }
        #expect(try pod.stops() == ["a1": .unhealthy])
        try spoil("pods/u/begun")
        #expect(throws: FileError.self) { try pod.markBegun("other") }
        #expect(throws: FileError.self) { try pod.begun() }
    }

    @Test func `A result is read as it was saved, unless it is torn`() throws {
        let pod = PodDirectory(path: root + "/pods/u")
        var result = RuntimeContainer(
            id: "a3", sandbox: "u", name: "a", attempt: 3, image: "i",
            state: .exited(code: 7, finishedAt: "2026-01-02T03:04:06Z"),
            startedAt: "2026-01-02T03:04:05Z")
        (result.reason, result.terminationMessage, result.imageID) = ("Error", "x\n", "sha256:1")
        try pod.save(results: [result])
        try Files.write(Bytes("{\"exitCode\": 0".utf8), to: pod.path + "/results/b")
        #expect(try pod.results() == [result])
        try spoil("pods/u/results")
        #expect(throws: FileError.self) { try pod.results() }
    }

    @Test func `A ledger leaves out no record`() throws {
        #expect(try Ledger<Note>(directory: root + "/none").all.isEmpty)
        try Files.write(Bytes(#"{"format": 1, "entries": {"k": 1}}"#.utf8), to: root + "/a")
        #expect(try Ledger<Note>(directory: root)["a"].count == 1)
        for text in ["", #"{"format": 2}"#] {
            try Files.write(Bytes(text.utf8), to: root + "/b")
            #expect(throws: HostError.self) { try Ledger<Note>(directory: root) }
        }
        try spoil("b")
        #expect(throws: FileError.self) { try Ledger<Note>(directory: root) }
    }

    @Test func `What an unreadable saved pod may need is kept`() throws {
        try Files.write([], to: root + "/read-secret")
        try spoil("pod-a")
        try SavedPods(directory: root).flush()
        #expect(try Files.entries(root) == ["pod-a", "read-secret"])
    }

    @Test func `A trash that cannot be read is not empty, and gives no older copy`() throws {
        let trash = VolumeTrash(path: root + "/trash")
        #expect(try !trash.restore(root + "/v"))
        try Files.makeDirectories(root + "/trash/1/v")
        try spoil("trash/2")
        #expect(throws: FileError.self) { try trash.restore(root + "/v") }
        #expect(throws: FileError.self) { try trash.purge { _ in true } }
        Files.remove(root + "/trash/2")
        #expect(try trash.restore(root + "/v"))
    }

    @Test func `Usage and fsGroup reach any depth and any name, and follow no link`() throws {
        func python(_ body: String) throws -> String {
            let script = "import os, sys\nos.chdir(sys.argv[1])\n" + body
            let result = try HostProgram.runBlocking("python3", ["-c", script, root])
            try #require(result.status == 0, "\(result.errorText)")
            return result.outputText
        }
        _ = try python(
            """
            os.mkdir("outside", 0o700)
            for _ in range(2500):
                os.mkdir(b"\\xff", 0o700)
                os.chdir(b"\\xff")
                os.mkdir("side", 0o700)
                os.symlink(sys.argv[1] + "/outside", "link")
            os.chdir(sys.argv[1])
            os.rename(b"\\xff", "volume")
            """)
        #expect(VolumeTree.diskUsage(root + "/volume").inodes == 5000)
        try VolumeTree.share(root + "/volume", with: getgid(), policy: nil)
        let modes = try python(
            """
            print(oct(os.stat("outside").st_mode))
            os.chdir("volume")
            modes = set()
            for _ in range(2499):
                modes |= {oct(os.stat(name).st_mode) for name in (".", "side", b"\\xff")}
                os.chdir(b"\\xff")
            print(*modes)
            """)
        #expect(modes == "0o40700\n0o42770\n")
    }
}
