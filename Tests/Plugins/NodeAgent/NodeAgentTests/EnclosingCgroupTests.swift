import Basics
import Host
import Resources
import Testing

@Suite struct EnclosingCgroupTests {
    static let trees: [([String: String], Int64, Int64)] = [
        ([:], 8, 9_000),
        (["cgroup.controllers": "", "cpuset.cpus.effective": "0-7\n"], 8, 9_000),
        (["cgroup.controllers": "", "cpu.max": "max 100000\n", "memory.max": "max\n"], 8, 9_000),
        (["cgroup.controllers": "", "cpu.max": "150000 100000\n", "memory.max": "64\n"], 2, 64),
        (["cgroup.controllers": "", "cpuset.cpus.effective": "0-1,5\n"], 3, 9_000),
        (
            [
                "cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n",
                "memory/memory.limit_in_bytes": "9223372036854771712\n",
            ], 8, 9_000
        ),
        (
            [
                "cpu/cpu.cfs_quota_us": "300000\n", "cpu/cpu.cfs_period_us": "100000\n",
                "memory/memory.limit_in_bytes": "4096\n",
            ], 3, 4_096
        ),
    ]

    @Test(arguments: trees)
    func limitsBoundTheMachine(files: [String: String], processors: Int64, bytes: Int64) throws {
        let root = "/tmp/martlet-cgroups-\(UInt64.random(in: 0...UInt64.max))"
        defer { Files.remove(root) }
        for (name, text) in files {
            try Files.makeDirectories(Files.folder(of: "\(root)/\(name)"))
            try Files.write(Bytes(text.utf8), to: "\(root)/\(name)")
        }
        let cgroup = EnclosingCgroup(root: root)
        #expect(cgroup.processors(of: 8) == processors)
        #expect(cgroup.memoryBytes(of: 9_000) == bytes)
    }
}
