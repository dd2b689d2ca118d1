import AgentCore
import Basics
import Documents
import Glibc
import Host
import Kinds
import Objects
import PodRuntime
import Testing
import Volumes

@Suite(.enabled(if: getuid() == 0, "a tmpfs needs root"))
final class MemoryVolumeTests {
    private let node: String =
        "/tmp/martlet-memory-test-\(getpid())-\(UInt64.random(in: 0...(.max)))"
    private var root: String { node + "/pods/p/volumes" }
    private let pod: Object = PodBuilder.pod(
        "p",
        more: [
            "volumes": [
                ["name": "secret", "secret": ["secretName": "s"]],
                ["name": "projected", "projected": ["sources": [["secret": ["name": "s"]]]]],
                ["name": "downward", "downwardAPI": ["items": []]],
                ["name": "map", "configMap": ["name": "absent", "optional": true]],
            ]
        ])

    deinit {
        try? PodDirectory.unmountVolumes(ofNode: node)
        Files.remove(node)
    }

    /// An unprivileged agent writes to the disk, as release 0.7 did.
    private func lay(
        _ data: JSON, as isolation: RuntimeIsolation = .containers, in folder: String? = nil,
        isUnused: Bool = false
    ) throws {
        var volumes = VolumeDirectory(root: folder ?? root, isolation: isolation, hiddenPaths: [])
        volumes.isUnused = isUnused
        var sources = ConfigSources()
        sources.objects[.init(.secret, "s")] = Object(kind: .secret, json: ["data": data])
        try volumes.prepare(pod, facts: PodBuilder.facts(pod), sources: sources, claims: [:])
    }

    private var inMemory: [String] {
        get throws {
            let real: String = try #require(Files.resolved(root))
            return try MountTable().entries
                .filter { Files.folder(of: $0.point) == real && $0.type == "tmpfs" }
                .map { String($0.point.dropFirst(real.count + 1)) }.sorted()
        }
    }

    private func contents(_ folder: String) throws -> [String: String] {
        var found: [String: String] = [:]
        for name in try Files.entries(folder) where !name.hasPrefix("..") {
            found[name] = try Files.readTextIfPresent(folder + "/" + name)
        }
        return found
    }

    @Test func `Only a ConfigMap's volume is on the disk`() throws {
        for _ in 0..<2 { try lay(["word": "YQ=="], isUnused: true) }
        #expect(try inMemory == ["downward", "projected", "secret"])
        #expect(try contents(root + "/secret") == ["word": "a"])
        try PodDirectory.unmountVolumes(ofNode: node)
        #expect(try Files.entries(root) == ["map"])
    }

    @Test func `A volume on the disk is updated in place until no container has it`() throws {
        try lay(["word": "YQ=="], as: .unprivileged)
        let before: [UInt64]? = Files.identity(root + "/secret")
        try lay(["word": "Yg=="])
        #expect(try inMemory.isEmpty && Files.identity(root + "/secret") == before)
        #expect(try contents(root + "/secret") == ["word": "b"])

        try lay(["word": "Yg=="], isUnused: true)
        #expect(try inMemory.count == 3 && contents(root + "/secret") == ["word": "b"])
        // No file was left under a mount, or its folder would stay.
        try PodDirectory.unmountVolumes(ofNode: node)
        #expect(try Files.entries(root) == ["map"])
    }

    @Test(arguments: 0..<8 as Range<UInt64>)
    func `Through updates and reboots, memory holds what a disk would`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let plain: String = node + "/plain"
        for _ in 0..<12 {
            var data: JSON = [:]
            for key in ["a", "b", "c"] where Bool.random(using: &random) {
                data[key] = Bool.random(using: &random) ? "YQ==" : "Yg=="
            }
            if Int.random(in: 0..<4, using: &random) == 0 {
                try PodDirectory.unmountVolumes(ofNode: node)
                try Files.makeDirectories(root + "/secret")
            }
            try lay(data, isUnused: Bool.random(using: &random))
            try lay(data, as: .unprivileged, in: plain)
            #expect(try inMemory.count == 3)
            for name in ["/secret", "/projected"] {
                #expect(try contents(root + name) == contents(plain + name))
            }
        }
    }
}
