import Basics
import Host
import Testing

struct MountTableTests {
    private let table: MountTable = MountTable(
        mountinfo: Bytes(
            #"""
            1 0 8:1 / / rw - ext4 /dev/sda1 rw
            2 1 0:2 / /my\040data rw shared:1 master:2 - tmpfs  rw
            3 2 0:3 /a\011b /my\040data rw - fuse.sshfs host: rw
            """#.utf8))

    @Test func `The last mount at the longest point holds a path`() throws {
        let mount = try #require(table.holder(of: "/my data/x"))
        #expect([mount.type, mount.root] == ["fuse.sshfs", "/a\tb"])
        #expect(mount.escapedPoint == #"/my\040data"#)
        #expect(table.holder(of: "/my database")?.type == "ext4")
        #expect(table.entries[1].type == "tmpfs")
    }

    @Test func `A folder is not below itself or a part of its name`() {
        #expect(table.first(below: "/my data") == nil && table.first(below: "/my") == nil)
    }

    @Test func `The kernel's table is read`() throws {
        #expect(try MountTable().holder(of: "/proc/self")?.type == "proc")
    }

    @Test func `Any name is found under its escapes`() {
        let pieces = [
            (" ", #"\040"#), ("\n", #"\012"#), ("\\", #"\134"#), ("040", "040"), ("-", "-"),
            ("\u{301}", "\u{301}"),
        ]
        var random = SeededRandom(seed: 1)
        for _ in 0..<200 {
            let name = (0..<5).compactMap { _ in pieces.randomElement(using: &random) }
            let line = "1 0 0:1 / /in/\(name.map(\.1).joined()) rw - tmpfs none rw"
            let table = MountTable(mountinfo: Bytes(line.utf8))
            #expect(table.contains("/in/" + name.map(\.0).joined()))
            #expect(table.first(below: "/in") != nil)
        }
    }
}
