import AgentCore
import Basics
import Host
import Testing
import Volumes

@Suite final class MountedDisksTests {
    private let root: String

    init() throws {
        let folder: String = "/tmp/martlet-disks-\(UInt64.random(in: .min ... .max))"
        try Files.makeDirectories(folder + "/disk/part")
        try Files.symbolicLink(folder + "/link", to: "disk")
        root = try #require(Files.resolved(folder))
    }

    deinit { Files.remove(root) }

    /// Asks a new instance each time, as the agent after a reboot does.
    private func require(_ name: String, mounted: [String]) throws {
        let lines: [String] = mounted.map { "1 1 0:1 / \(root)\($0) rw - ext4 x rw\n" }
        try MountedDisks(file: root + "/points").require(
            for: root + name, among: MountTable(mountinfo: Bytes(lines.joined().utf8)))
    }

    @Test(arguments: ["/disk", "/disk/part", "/link", "/link/part"])
    func `A folder that was on a disk needs that disk`(name: String) throws {
        try require(name, mounted: [])
        try require(name, mounted: ["", "/disk"])
        for left in [[""], []] {
            let error = #expect(throws: RuntimeError.self) { try self.require(name, mounted: left) }
            #expect(error?.message.contains("is not mounted at \(root)\(name.prefix(5));") == true)
        }
        try require(name, mounted: ["/disk"])
        Files.remove(root + "/points")
        try require(name, mounted: [])
    }

    @Test func `A damaged record lets no pod use the folder`() throws {
        try Files.write(Bytes("[".utf8), to: root + "/points")
        #expect(throws: RuntimeError.self) { try self.require("/disk", mounted: []) }
    }
}
