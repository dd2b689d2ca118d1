import AgentCore
import Basics
import CRI
import CRIClient
import Documents
import Host
import PodRuntime
import Resources
import Testing
import Views

@Suite struct CgroupDriverTests {
    private static let host: [String: String] = [
        "run/systemd/system/a": "", "proc/1/comm": "systemd\n",
        "proc/self/uid_map": "         0          0 4294967295\n",
        "sys/fs/cgroup/cgroup.controllers": "cpu memory\n",
    ]

    private func within<Value>(_ files: [String: String], _ body: (String) -> Value) throws -> Value
    {
        let root = "/tmp/martlet-cgroups-\(UInt64.random(in: 0...UInt64.max))"
        defer { Files.remove(root) }
        for (name, text) in files {
            try Files.makeDirectories(Files.folder(of: "\(root)/\(name)"))
            try Files.write(Bytes(text.utf8), to: "\(root)/\(name)")
        }
        return body(root)
    }

    private func choices(on files: [String: String]) throws -> [CgroupDriver] {
        try within(files) { root in
            [nil, .cgroupfs, .systemd].map { CgroupDriver.choose(former: $0, root: root) }
        }
    }

    @Test func `A new node takes systemd, and an old one keeps its driver`() throws {
        #expect(try choices(on: Self.host) == [.systemd, .cgroupfs, .systemd])
    }

    @Test(
        arguments: [
            ("run/systemd/system/a", nil), ("sys/fs/cgroup/cgroup.controllers", nil),
            ("proc/1/comm", "sh\n"), ("proc/self/uid_map", "0 1000 1\n1 100000 65536\n"),
        ] as [(String, String?)])
    func `No node takes a systemd that it cannot use`(file: String, text: String?) throws {
        var files = Self.host
        files[file] = text
        #expect(try choices(on: files) == [.cgroupfs, .cgroupfs, .cgroupfs])
    }

    @Test func `Each level above a pod is a slice`() {
        let pod = CoreV1.Pod(["metadata": ["uid": "a-b"]] as JSON)
        let parent = PodCgroups(name: "m-1", isPrivate: true, usesSystemd: true).parent(of: pod)
        #expect(parent == "/m_1.slice/m_1-besteffort.slice/m_1-besteffort-poda_b.slice")
        #expect(PodCgroups.isNamed(pod: "a-b", in: parent))
        #expect(!PodCgroups.isNamed(pod: "a", in: parent))
        let shared = PodCgroups(name: "m-1", isPrivate: false, usesSystemd: true)
        #expect(shared.parent(of: pod) == "/martlet.slice")
        #expect(Slice([String(repeating: "n", count: 253), "besteffort"]).unit.count < 180)
    }

    @Test func `A slice's quota is the next whole percentage`() throws {
        var limits = CgroupLimits(CoreV1.PodSpec())
        #expect(Slice.properties(limits) == ["CPUWeight=1", "CPUQuota=", "MemoryMax=infinity"])
        var random = SeededRandom(seed: 1)
        for _ in 0..<200 {
            limits.cpuQuota = Int64(1_000 + random.below(9_000_000))
            let percent = try #require(Int64(Slice.properties(limits)[1].filter { $0.isNumber }))
            #expect((0..<1_000).contains(percent * 1_000 - limits.cpuQuota))
        }
    }

    @Test(arguments: [CgroupDriver.systemd, .cgroupfs])
    func `Added handlers get the driver, and cannot choose another`(driver: CgroupDriver) throws {
        let type = "runtime_type = 'io.containerd.runc.v2'\n"
        let base = try TOMLSettings("runc." + type, file: "base").using(driver)
        func merged(_ text: String) throws -> TOMLSettings {
            let additions = try DropIns.additions(in: TOMLSettings(text, file: "f"), to: base)
            return try TOMLSettings(base.merging(additions).using(driver).text, file: "config")
        }
        let isSystemd = driver == .systemd
        let all = try merged("own.\(type)vm.runtime_type = 'io.containerd.kata.v2'")
        let given = all.values.keys.filter { $0.last == "SystemdCgroup" }.map { $0[0] }
        #expect(given.sorted() == (isSystemd ? ["own", "runc"] : []))
        #expect(try merged("runc.options.SystemdCgroup = \(isSystemd)").cgroupDriver == driver)
        #expect(throws: ConfigurationError.self) {
            try merged("runc.options.SystemdCgroup = \(!isSystemd)")
        }
    }

    @Test func `New OOM kills in a pod explain one killed container`() {
        var tally = OOMTally(kills: 2)
        let exits: [(code: Int32, kills: Int64)] = [(137, 2), (1, 4), (137, 4), (137, 4), (137, 5)]
        let verdicts = exits.map { code, kills in
            let container = RuntimeContainer(
                id: "i", sandbox: "u", name: "c", attempt: 0, image: "i",
                state: .exited(code: code, finishedAt: ""), startedAt: "")
            return tally.judge(container, kills: kills).reason == "OOMKilled"
        }
        #expect(verdicts == [false, false, true, false, true])
    }

    @Test func `A container asks only for the memory controls that the host has`() throws {
        var container = ContainerConfiguration(
            name: "c", attempt: 0, image: "i", command: [], arguments: [])
        container.spec = ["resources": ["limits": ["memory": "1Ki"]]]
        let sandbox = SandboxConfiguration(
            uid: "u", namespace: "n", name: "p", usesHostNetwork: false)
        let hosts: [([String: String], [String: String], Int64)] = [
            (["memory/tasks": ""], [:], 0),
            (["memory/memory.memsw.limit_in_bytes": ""], [:], 1_024),
            (["cgroup.controllers": "cpu\n"], [:], 0),
            (["cgroup.controllers": "cpu memory\n"], ["memory.oom.group": "1"], 0),
            (
                ["cgroup.controllers": "memory\n", "init.scope/memory.swap.max": ""],
                ["memory.oom.group": "1", "memory.swap.max": "0"], 0
            ),
        ]
        for (files, unified, sum) in hosts {
            let mapping = CRIMapping(
                owner: "o", nodeDirectory: "/n", cgroups: PodCgroups(name: "n", isPrivate: false),
                memoryBytes: 0, memoryControls: try within(files, MemoryControls.init(root:)))
            let resources = mapping.container(container, in: sandbox).linux.resources
            #expect(resources.unified == unified && resources.memorySwapLimitInBytes == sum)
        }
    }
}
