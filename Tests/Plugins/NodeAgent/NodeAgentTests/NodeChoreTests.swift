import AgentCore
import Basics
import CRI
import CRIClient
import Documents
import Objects
import Resources
import Testing

/// Starts, images, pressure and tokens, with each chore answered by the test.
@Suite struct NodeChoreTests {
    private var node = CoreFixture(usesImages: true)

    /// Returns the chores and starts that follow.
    @discardableResult
    private mutating func answer(_ report: NodeReport) -> [String] {
        node.log = []
        node.feed(.nodeReport(report))
        return node.take()
    }

    private mutating func add(
        _ name: String, _ ticket: Int, _ presence: ImagePresence, more: JSON = [:]
    ) {
        node.feed(.pod(CoreFixture.pod(name, more: more)))
        answer(.imageFound(ticket: ticket, .success(presence)))
    }

    private func inventory(_ ids: String..., containers: [RuntimeContainer] = []) -> NodeReport {
        var inventory = RuntimeInventory()
        inventory.images = ids.map { (RuntimeImage(id: $0), WallTime(seconds: 0)) }
        (inventory.needed, inventory.containers) = (["needed"], containers)
        return .inventory(inventory)
    }

    private func noRoom(_ ticket: Int) -> NodeReport {
        .pulled(ticket: ticket, .failure(.noRoom("full")))
    }

    private let present: ImagePresence = .present(RuntimeImage(id: "i"))

    @Test(arguments: ["Never", "Always"])
    mutating func `Only a run-once start is recorded, just before it runs`(policy: String) {
        add("a", 1, present, more: ["restartPolicy": .string(policy)])
        #expect(node.steps == [.clear, .create] + (policy == "Never" ? [.record] : []) + [.run])
    }

    @Test mutating func `A pull without room is repeated once after the unused images have gone`() {
        add("a", 1, .absent)
        #expect(answer(noRoom(1)) == ["takeInventory"])
        #expect(answer(inventory("needed", "old")) == ["remove old"])
        answer(.imageRemoved(failure: nil))
        node.pass(seconds: 2)
        #expect(node.take() == ["pullImage"] && !node.events.contains("Failed"))
        answer(noRoom(1))
        #expect(answer(inventory("needed")).isEmpty && node.events.last == "Failed")
    }

    @Test mutating func `Pulls that have crowded each other out take turns`() {
        for ticket in 1...2 { add("p\(ticket)", ticket, .absent) }
        for ticket in 1...2 { answer(noRoom(ticket)) }
        answer(inventory())
        node.pass(seconds: 5)
        #expect(node.take() == ["pullImage"])
        #expect(
            answer(.pulled(ticket: 1, .success(RuntimeImage(id: "i")))) == [
                "pullImage", "start p1",
            ])
    }

    @Test mutating func `A finished pod loses its logs to a pull only as the last resort`() throws {
        add("job", 1, present, more: ["restartPolicy": "Never"])
        var ended: RuntimeContainer = try #require(node.found["job"]?.1.first)
        (ended.state, ended.imageID) = (.exited(code: 0, finishedAt: ""), "pinned")
        node.feed(.report(uid: "job", .containerExited(ended)))
        add("a", 2, .absent)
        answer(noRoom(2))
        #expect(answer(inventory("pinned", "old", containers: [ended])) == ["remove old"])
        answer(.imageRemoved(failure: nil))
        node.pass(seconds: 2)
        answer(noRoom(2))
        #expect(answer(inventory("pinned", containers: [ended])) == ["removeContainers"])
        #expect(answer(.containersRemoved) == ["remove pinned"])
    }

    @Test mutating func `A container that never started holds no image once its pod ends`() throws {
        add("job", 1, present, more: ["restartPolicy": "Never"])
        var left: RuntimeContainer = try #require(node.found["job"]?.1.first)
        left.state = .lost
        node.feed(.report(uid: "job", .containerExited(left)))
        (left.state, left.imageID) = (.created, "pinned")
        add("a", 2, .absent)
        answer(noRoom(2))
        #expect(answer(inventory("pinned", containers: [left])) == ["removeContainers"])
        #expect(answer(.containersRemoved) == ["remove pinned"])
    }

    @Test mutating func `An image that is being removed is not handed out`() {
        add("a", 1, .absent)
        answer(noRoom(1))
        answer(inventory("i"))
        add("b", 2, present)
        #expect(node.steps.isEmpty)
        #expect(answer(.imageRemoved(failure: nil)) == ["findImage"])
    }

    @Test mutating func `A slow pull goes on, and each stall doubles the patience`() {
        add("a", 1, .absent)
        for (ticket, minutes) in [(1, 12), (2, 14)] {
            for minute in 1...minutes {
                node.pass(seconds: 60)
                let sample = PullSample(downloadedBytes: Int64(min(minute, 10)), freeBytes: 0)
                #expect(
                    answer(.pullSampled(ticket: ticket, sample))
                        == (minute == minutes ? ["cancel", "rotateMirrors"] : []))
            }
            node.pass(seconds: 20)
            #expect(answer(.imageFound(ticket: ticket + 1, .success(.absent))) == ["pullImage"])
        }
    }

    @Test mutating func `Disk pressure costs unused images, and then a pod`() {
        add("a", 1, present)
        var usage = NodeUsage(name: "node-1", time: WallTime(seconds: 0))
        usage.fileSystem.bytes = Supply(capacity: 1_000, available: 1)
        var reading = NodeReading(node: usage)
        reading.shortVolumeDirectory = "/storage"
        #expect(answer(.measured(reading)) == ["freeScratch", "takeInventory"])
        #expect(answer(inventory("old")) == ["remove old"])
        #expect(answer(.imageRemoved(failure: nil)).isEmpty)
        answer(.measured(NodeReading(node: usage)))
        #expect(answer(inventory()).isEmpty)
        #expect(answer(.scratchFreed) == ["measurePods"])
        usage.pods = node.shown.values.map(PodUsage.init)
        answer(.podsMeasured(usage))
        #expect(node.shown["a"]?.status["reason"] == "Evicted")
        #expect(node.evictions == ["nodefs.available"])
    }

    @Test mutating func `Servers whose clocks disagree cause one renewal, not a flood`() {
        var seen: [[String]] = []
        for seconds: Int64 in [0, 5, 7_200, 0, 7_200] {
            seen.append(answer(.tokenIssued(at: WallTime(seconds: seconds))))
        }
        #expect(seen == [[], [], ["expire tokens"], [], []])
    }

    @Test func `A volume in memory is no larger than any limit`() {
        func bytes(_ size: Int64?, _ limits: JSON, _ isolation: RuntimeIsolation = .containers)
            -> UInt64
        {
            let pod: Object = CoreFixture.pod("a", container: ["resources": ["limits": limits]])
            return MemoryVolume.bytes(
                sizeLimit: size.map { $0 << 20 }, of: pod, nodeBytes: 100 << 20,
                isolation: isolation) >> 20
        }
        #expect([nil, 0, 49, 51].map { bytes($0, ["memory": "50Mi"]) } == [50, 50, 49, 50])
        #expect(bytes(400, [:]) == 100 && bytes(nil, ["memory": "1Ei"]) == 100)
        #expect([nil, 400].map { bytes($0, ["memory": "50Mi"], .namespaces) } == [1_024, 400])
    }

    @Test func `A fresh kill waits for its OOM event`() async {
        for (code, age, reason): (Int32, Int64, String) in [
            (137, 0, "OOMKilled"), (137, 1, "Error"), (1, 0, "Error"),
        ] {
            var status = CRIContainerStatus()
            (status.state, status.exitCode, status.reason) = (.containerExited, code, "Error")
            var late: CRIContainerStatus = status
            late.reason = "OOMKilled"
            let found = await status.awaitingOOMEvent(now: WallTime(seconds: age)) { _ in late }
            #expect(found.reason == reason)
        }
    }
}
