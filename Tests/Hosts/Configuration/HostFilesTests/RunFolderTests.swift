import Basics
import Glibc
import Host
import HostFiles
import TestSupport
import Testing

@Suite(.enabled(if: getuid() == 0, "only root may write to /run"))
struct RunFolderTests {
    private let scratch = TemporaryDirectory()

    @Test func eachDataDirectoryHasItsOwnFolderUnderAnyName() throws {
        for name in ["a", "b"] { try scratch.makeDirectory(name) }
        try Files.symbolicLink(scratch.path + "/link", to: "a")
        let folders: [String] = ["a/node-1", "a/node-2", "b/node-1", "link/node-1", "a//node-1"]
            .map { RunFolder.path(ofNode: "\(scratch.path)/\($0)") }
        #expect(Set(folders.prefix(3)).count == 3 && folders.suffix(2) == [folders[0], folders[0]])
        for folder in folders { try Files.makeDirectories(folder) }
        RunFolder.remove(ofHost: scratch.path + "/link")
        #expect(folders.filter(Files.exists) == [folders[2]])
        RunFolder.remove(ofHost: scratch.path + "/b")
    }

    @Test func theAddressesOfAnEarlierReleaseMoveThere() throws {
        let directory = DataDirectory(scratch.path)
        _ = try directory.layOutNew(ClusterShape())
        defer { RunFolder.remove(ofHost: directory.path) }
        try scratch.makeDirectory("node-1")
        let folder: String = RunFolder.path(ofNode: directory.nodePath("node-1"))
        let names: [String] = ["addresses.json", "clearances.json"]
        // The second round is an upgrade after a downgrade.
        for round in ["first", "second"] {
            for name in names { try scratch.write("node-1/" + name, Bytes((round + name).utf8)) }
            for _ in 0..<2 { try directory.migrate() }
            #expect(try Files.entries(directory.nodePath("node-1")).isEmpty)
            for name in names {
                #expect(try Files.readTextIfPresent(folder + "/" + name) == round + name)
            }
        }
    }
}
