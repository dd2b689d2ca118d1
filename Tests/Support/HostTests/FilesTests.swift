import Basics
import Host
import Testing

@Suite struct FilesTests {
    @Test func `A slash before a combining mark separates components`() {
        #expect("a/../\u{301}x".pathParts == ["a", "..", "\u{301}x"])
        #expect("/\u{301}x".startsAtRoot)
    }

    @Test func `An overlong path is rejected before anything is made`() {
        let error = #expect(throws: FileError.self) {
            try Files.makeDirectories("/dev/null" + String(repeating: "/a", count: 100_000))
        }
        #expect(error?.description.hasSuffix("File name too long") == true)
    }

    @Test func `Removal handles any depth and any name, and follows no link`() throws {
        let root = String(try HostProgram.runBlocking("mktemp", ["-d"]).outputText.dropLast())
        defer { Files.remove(root) }
        let script = """
            import os, sys
            os.chdir(sys.argv[1])
            os.makedirs("outside/keep")
            for _ in range(3000):
                os.mkdir("deep")
                os.chdir("deep")
            os.makedirs(b"\\xff/\\xfe")
            os.chmod(b"\\xff", 0o500)
            os.symlink(sys.argv[1] + "/outside", "link")
            """
        try #require(try HostProgram.runBlocking("python3", ["-c", script, root]).status == 0)
        Files.remove(root + "/deep")
        #expect(try Files.entries(root) == ["outside"])
        #expect(try Files.entries(root + "/outside") == ["keep"])
    }

    @Test func `Only a missing path is an empty answer`() throws {
        let root = String(try HostProgram.runBlocking("mktemp", ["-d"]).outputText.dropLast())
        defer { Files.remove(root) }
        #expect(try Files.entriesIfPresent(root + "/none").isEmpty)
        #expect(try Files.readTextIfPresent(root + "/none") == nil)
        #expect(try Files.resolvedIfPresent(root + "/none") == nil)
        try Files.makeDirectories(root + "/folder")
        try Files.write([], to: root + "/file")
        try Files.symbolicLink(root + "/dangling", to: "none")
        #expect(try Files.directories(in: root) == ["folder"])
        try Files.symbolicLink(root + "/loop", to: "loop")
        #expect(throws: FileError.self) { try Files.directories(in: root) }
        #expect(throws: FileError.self) { try Files.entriesIfPresent(root + "/loop") }
        #expect(throws: FileError.self) { try Files.entriesIfPresent(root + "/file") }
        #expect(throws: FileError.self) { try Files.readTextIfPresent(root + "/folder") }
    }

    @Test(
        .enabled(
            if: (try? HostProgram.runBlocking("id", ["-u"]))?.outputText == "0\n", "needs root"))
    func `Removal stops at a mount point`() throws {
        let root = String(try HostProgram.runBlocking("mktemp", ["-d"]).outputText.dropLast())
        defer { Files.remove(root) }
        let (data, point) = (root + "/data", root + "/pod/mounted")
        for path in [data + "/keep", point, root + "/pod/other"] { try Files.makeDirectories(path) }
        try #require(try HostProgram.runBlocking("mount", ["--bind", data, point]).status == 0)
        defer { _ = try? HostProgram.runBlocking("umount", [point]) }
        Files.remove(root + "/pod")
        #expect(try Files.entries(data) == ["keep"])
        #expect(try Files.entries(root + "/pod") == ["mounted"])
    }
}
