import Basics
import Disks
import Documents
import Host
import Kinds
import Objects
import PodRules
import Resources
import Testing
import Views

@Suite struct NodeResourcesTests {
    private let wall = WallTime(seconds: 1_800_000_000)

    private func at(_ seconds: UInt64) -> MonotonicTime {
        MonotonicTime(nanoseconds: seconds * 1_000_000_000)
    }

    private func pod(_ name: String, _ resources: JSON, more: JSON = [:]) -> Object {
        PodBuilder.pod(name, containers: [["name": "c", "resources": resources]], more: more)
    }

    private func usage(_ pod: Object, memory: Int64 = 0) -> PodUsage {
        var usage = PodUsage(pod)
        usage.containers = [ContainerUsage(id: "i", name: "c", image: "a\"b\n", startedAt: wall)]
        usage.containers[0].compute.workingSetBytes = memory
        return usage
    }

    @Test func aLargeDiskThatIsMostlyUsedIsLeftAlone() {
        var node = NodeUsage(name: "n", time: wall)
        var monitor = PressureMonitor(NodeSettings())
        node.fileSystem.bytes = Supply(capacity: 2_000 << 30, available: 20 << 30)
        _ = monitor.observe(node, now: at(0))
        #expect(monitor.conditions.isEmpty)
        #expect(
            ImageCollection(NodeSettings(), disk: node.fileSystem.bytes, isUnderPressure: false)
                == nil)
        node.fileSystem.bytes.available = 900 << 20
        _ = monitor.observe(node, now: at(1))
        #expect(monitor.conditions == ["DiskPressure"])
    }

    @Test func scratchDataGivesWayBeforeTheStoreRaisesItsAlarm() throws {
        var node = NodeUsage(name: "n", time: wall)
        node.fileSystem.bytes = Supply(capacity: 2 << 30, available: 300 << 20)
        var monitor = PressureMonitor(NodeSettings())
        #expect(monitor.observe(node, now: at(0)) == nil)
        node.storeReserve = 320 << 20
        #expect(monitor.observe(node, now: at(1))?.signal == .nodeBytes)
        monitor = PressureMonitor(
            try NodeSettings(arguments: ["eviction-hard=nodefs.available<1Mi"]))
        #expect(monitor.observe(node, now: at(2)) == nil)
    }

    @Test func theDisksBudgetGetsTheHardAndSoftThresholds() throws {
        #expect(
            NodeSettings().disks(directory: "/n", imageDirectory: "/n") == .init(directory: "/n"))
        let disks = try NodeSettings(arguments: [
            "eviction-hard=nodefs.available<1Ki,imagefs.inodesFree<7",
            "eviction-soft=nodefs.available<20%", "eviction-soft-grace-period=nodefs.available=1m",
        ]).disks(directory: "/n", imageDirectory: "/i")
        #expect(disks.node == .init(bytes: [.init(amount: 1_024), .init(percent: 20)], files: []))
        #expect(disks.images == .init(bytes: [], files: [.init(amount: 7)]))
    }

    @Test func softThresholdsWaitAndConditionsLinger() throws {
        var monitor = PressureMonitor(
            try NodeSettings(arguments: [
                "eviction-hard=memory.available<10", "eviction-soft=memory.available<50%",
                "eviction-soft-grace-period=memory.available=1m30s",
            ]))
        let steps: [(UInt64, Int64, Bool?, Bool)] = [
            (0, 50, nil, false), (10, 49, nil, true), (20, 60, nil, true), (30, 49, nil, true),
            (119, 49, nil, true), (120, 49, false, true), (121, 9, true, true),
            (420, 60, nil, true), (421, 60, nil, false),
        ]
        for (time, available, isHard, hasPressure) in steps {
            var node = NodeUsage(name: "n", time: wall)
            node.memory = Supply(capacity: 100, available: available)
            let shortage: Shortage? = monitor.observe(node, now: at(time))
            #expect(shortage?.isHard == isHard, "at \(time)")
            #expect(monitor.conditions.contains("MemoryPressure") == hasPressure, "at \(time)")
        }
    }

    @Test(arguments: [
        "max-pods", "max-pods=-1", "colour=red", "eviction-hard=memory<1", "pod-manifest-path=a",
        "eviction-hard=pid.available<nan%", "eviction-soft=pid.available<1",
        "housekeeping-interval=99999999999h", "housekeeping-interval=", "system-reserved=cpu=-1",
        "image-gc-low-threshold=90",
    ])
    func badSettingsAreRefused(argument: String) {
        #expect(throws: NodeSettings.Problem.self) { try NodeSettings(arguments: [argument]) }
    }

    @Test func victimsGoByExcessThenPriority() {
        var pods: [PodUsage] = [
            usage(pod("critical", [:], more: ["priority": 2_000_000_000]), memory: 999),
            usage(pod("modest", ["requests": ["memory": "900"]]), memory: 800),
            usage(pod("important", [:], more: ["priority": 5]), memory: 700),
            usage(pod("small", [:]), memory: 1), usage(pod("large", [:]), memory: 50),
        ]
        var order: [String] = []
        while let victim = Eviction.victim(for: .memory, among: pods) {
            order.append(victim.name)
            pods.removeAll { $0.pod == victim }
        }
        #expect(order == ["large", "small", "important", "modest"])
    }

    @Test func theOldestImagesGoUntilThereIsRoom() {
        let ages: [Int64] = [10, 300, 500, 400]
        let images = ages.map {
            ImageCollection.Candidate(id: "\($0)", bytes: 6, lastUsed: wall.adding(seconds: -$0))
        }
        for (isUrgent, expected) in [(false, ["500", "400"]), (true, ["500", "400", "300"])] {
            let collection = ImageCollection(
                NodeSettings(), disk: Supply(capacity: 100, available: 10),
                isUnderPressure: isUrgent)
            #expect(collection?.choose(from: images, now: wall) == expected)
        }
    }

    @Test func ratesNeedARecentSample() {
        var history = CPUHistory()
        var node = NodeUsage(name: "n", time: wall)
        node.pods = [usage(pod("p", [:]))]
        let steps: [(UInt64, Int64, Int64?)] = [
            (0, 0, nil), (2, 100, 50), (12, 200, 10), (30, 0, 0), (500, 900, nil),
        ]
        for (time, counter, rate) in steps {
            node.pods[0].containers[0].compute.cpuNanoseconds = counter
            let rated: NodeUsage? = history.rated(node, now: at(time))
            #expect(rated?.pods[0].containers[0].compute.nanoCores == rate)
        }
        #expect(node.cadvisorMetrics.contains(#"image="a\"b\n""#))
    }

    @Test(arguments: [true, false])
    func onlyCgroupsV2KillAsAGroup(isV2: Bool) throws {
        let root: String = "/tmp/martlet-cgroups-\(UInt64.random(in: 0...UInt64.max))"
        defer { Files.remove(root) }
        let file: String = root + (isV2 ? "" : "/unified") + "/c/memory.oom.group"
        try Files.makeDirectories(Files.folder(of: file))
        try Files.write([], to: file)
        if isV2 { try Files.write([], to: root + "/cgroup.controllers") }
        try Cgroup(membership: "0::/c", root: root).killAsGroup()
        #expect(try Files.readTextIfPresent(file) == (isV2 ? "1" : ""))
    }

    @Test func theFilesOfCgroupsV2() throws {
        let root: String = "/tmp/martlet-cgroups-\(UInt64.random(in: 0...UInt64.max))"
        defer { Files.remove(root) }
        let folder: String = root + "/n/burstable/podu1/"
        try Files.makeDirectories(folder)
        let files: [String: String] = [
            "../../../cgroup.controllers": "", "../cpu.weight": "", "cpu.weight": "", "cpu.max": "",
            "memory.max": "", "cpu.stat": "usage_usec 7\n", "memory.current": "100\n",
            "memory.stat": "anon 20\ninactive_file 30\n", "memory.swap.current": "9\n",
        ]
        for (name, text) in files { try Files.write(Bytes(text.utf8), to: folder + name) }
        let view = CoreV1.Pod(pod("p", ["requests": ["cpu": "1"], "limits": ["cpu": "1500m"]]))
        let cgroups = PodCgroups(name: "n", isPrivate: true, root: root)
        try cgroups.limit(view)
        let written: [String?] = try ["../cpu.weight", "cpu.weight", "cpu.max", "memory.max"].map {
            try Files.readTextIfPresent(folder + $0)
        }
        #expect(written == ["39", "39", "150000", "max"])
        let usage = Cgroup(membership: "0::" + cgroups.parent(of: view), root: root).usage()
        #expect(usage?.cpuNanoseconds == 7_000)
        #expect(usage?.workingSetBytes == 70)
        #expect(usage?.swapBytes == 9)
        let count: String = #"kubelet_cgroup_manager_duration_seconds_count{operation_type="#
        #expect(MetricsText(of: [cgroups]).text.contains(count + #""update"} 1"#))
    }

    @Test func swapIsReportedOnlyWhereItIsMeasured() {
        var node = NodeUsage(name: "n", time: wall)
        node.pods = [usage(pod("p", [:]))]
        node.pods[0].containers += node.pods[0].containers + node.pods[0].containers
        #expect(!node.cadvisorMetrics.contains("container_memory_swap"))
        node.pods[0].containers[0].compute.swapBytes = 3
        node.pods[0].containers[1].compute.swapBytes = 4
        let values: [Substring] = node.cadvisorMetrics.split(separator: "\n")
            .filter { $0.hasPrefix("container_memory_swap") }.map { $0.split(separator: " ")[1] }
        #expect(values == ["7", "3", "4"])
    }

    @Test(arguments: [true, false]) func diskTrafficIsReportedByDevice(isV2: Bool) throws {
        let root: String = "/tmp/martlet-cgroups-\(UInt64.random(in: 0...UInt64.max))"
        defer { Files.remove(root) }
        try Files.makeDirectories(root + "/blkio")
        var files: [String: String] = [
            "io.stat": "0:9 rbytes=10 wbytes=20 rios=1 wios=2 dbytes=7 dios=7\n0:8\n",
            "blkio/blkio.throttle.io_service_bytes_recursive":
                "0:9 Read 10\n0:9 Write 20\n0:9 Total 30\nTotal 30\n",
            "blkio/blkio.throttle.io_serviced_recursive": "0:9 Read 1\n0:9 Write 2\nTotal 3\n",
        ]
        if isV2 { files["cgroup.controllers"] = "" }
        for (name, text) in files { try Files.write(Bytes(text.utf8), to: root + "/" + name) }
        var node = NodeUsage(name: "n", time: wall)
        node.pods = [usage(pod("p", [:]))]
        node.pods[0].containers[0].diskTraffic =
            Cgroup(membership: "7:blkio:/\n0::/", root: root).diskTraffic()
        let samples: [String] = node.cadvisorMetrics.split(separator: "\n")
            .filter { $0.contains(#"container="c",device="0:9""#) }
            .map { "\($0.prefix { $0 != "{" }) \($0.split(separator: " ")[1])" }
        #expect(
            samples.sorted() == [
                "container_fs_reads_bytes_total 10", "container_fs_reads_total 1",
                "container_fs_writes_bytes_total 20", "container_fs_writes_total 2",
            ])
    }

    @Test func aMirrorPodGivesItsNodeNoAccess() throws {
        let node = Object(kind: .node, json: ["metadata": ["name": "node-1", "uid": "n"]])
        func isAllowed(_ spec: JSON) -> Bool {
            let mirror = StaticPod.mirror(of: PodBuilder.pod("p", more: spec), on: node, uid: "m")
            return StaticPod.isMirror(mirror, of: "node-1")
        }
        #expect(isAllowed([:]))
        #expect(!StaticPod.isMirror(PodBuilder.pod("p"), of: "node-1"))
        for text in [
            "nodeName: other", "serviceAccount: a", "imagePullSecrets: [{name: s}]",
            "volumes: [{secret: {}}]", "volumes: [{emptyDir: {}, projected: {}}]",
            "containers: [{envFrom: [{}]}]",
            "initContainers: [{env: [{valueFrom: {secretKeyRef: {}}}]}]",
        ] {
            #expect(!isAllowed(try YAML.parse(Bytes(text.utf8))), "\(text)")
        }
    }
}
