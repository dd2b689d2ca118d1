import Host
import HostFiles
import Maintenance
import TestSupport
import Testing

struct ResetTests {
    private let folder = TemporaryDirectory()
    private var local: DataDirectory { DataDirectory(folder.path + "/local") }

    @Test func theLossesAreTheVolumesInsideTheDirectory() throws {
        _ = try local.layOutNew(ClusterShape())
        #expect(try ResetLosses.lines(in: local.load()) == [])
        for path in [
            "local/node-1/storage/pvc-a", "local/node-1/storage/.trash", "local/node-2",
            "far/pvc-b",
        ] {
            try Files.makeDirectories(folder.path + "/" + path)
        }
        try Files.symbolicLink(local.path + "/node-2/storage", to: folder.path + "/far")
        #expect(
            try ResetLosses.lines(in: local.load()) == ["volume \(local.path)/node-1/storage/pvc-a"]
        )
        let deleted = local.path + "/node-1/storage/.trash/17/pvc-c"
        try Files.makeDirectories(deleted)
        try Files.write([], to: local.path + "/saved.backup")
        try Files.write([0], to: local.path + "/backup.json")
        #expect(
            try Array(ResetLosses.lines(in: local.load()).dropFirst())
                == ["deleted volume \(deleted)", "backup \(local.path)/saved.backup"])
    }
}
