import Host
import Testing

@Suite struct ProcessLimitsTests {
    private func limits(_ membership: String, mask: String = "ff,ffffffff", _ set: [String: String])
        -> ProcessLimits
    {
        var files = [
            "/proc/self/cgroup": membership,
            "/proc/self/status": "Name:\tx\nCpus_allowed:\t\(mask)\nCpus_allowed_list:\t0\n",
        ]
        for (name, text) in set { files["/sys/fs/cgroup/" + name] = text + "\n" }
        return ProcessLimits { files[$0] }
    }

    @Test func `The affinity limits the cores`() {
        #expect(ProcessLimits { _ in nil }.cores(of: 64) == 64)
        #expect(limits("0::/", [:]).cores(of: 64) == 40)
        #expect(limits("0::/", [:]).cores(of: 8) == 8)
        #expect(limits("0::/", mask: "0a", ["cpu.max": "800000 100000"]).cores(of: 8) == 2)
    }

    @Test func `The lowest quota around a process limits its cores`() {
        let nested = ["a/b/cpu.max": "max 100000", "a/cpu.max": "250000 100000"]
        #expect(limits("0::/a/b", nested).cores(of: 8) == 3)
        #expect(limits("0::/c", nested).cores(of: 8) == 8)
        for (quota, cores) in [("-1", 8), ("1000", 1), ("400000", 4)] {
            let files = ["cpu/cpu.cfs_quota_us": quota, "cpu/cpu.cfs_period_us": "100000"]
            #expect(limits("3:cpuset:/\n2:cpu,cpuacct:/docker/x", files).cores(of: 8) == cores)
        }
    }

    @Test func `The lowest limit around a process bounds its memory`() {
        let files = [
            "a/memory.max": "max", "memory.max": "70", "memory/a/memory.limit_in_bytes": "50",
        ]
        #expect(limits("0::/a", files).memoryBytes(of: 100) == 70)
        #expect(limits("4:memory:/a", files).memoryBytes(of: 100) == 50)
    }
}
