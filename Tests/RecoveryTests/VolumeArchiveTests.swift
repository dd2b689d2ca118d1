import Basics
import Host
import Recovery
import TestSupport
import Testing

struct VolumeArchiveTests {
    /// The archive holds a link to the folder outside, and then a file under this name.
    @Test(arguments: ["../outside/file", "link/file", "OUTSIDE/file"])
    func noMemberLeavesTheFolder(name: String) throws {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let (outside, target) = (folder.path + "/outside", folder.path + "/target")
        for path in [outside, target] { try Files.makeDirectories(path) }
        try Files.symbolicLink(folder.path + "/link", to: outside)
        try Files.write([1], to: folder.path + "/file")
        let stored = name.replacing("OUTSIDE", with: outside)
        var archive: Bytes? = try Subprocess.runBlocking(
            "tar", ["-cPf-", "-C", folder.path, "--transform=s|^file$|\(stored)|", "link", "file"]
        ).output
        try? VolumeArchive.unpack(into: target) { archive.take() }
        #expect(Files.list(target).contains("link"))
        #expect(Files.list(outside).isEmpty)
    }
}
