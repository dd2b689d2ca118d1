import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Testing

/// The order of the calls to drivers, and what is recorded around them.
@Suite struct HoldingsTests {
    private var node = CoreFixture()

    private func pod(_ name: String, _ claims: String...) -> Object {
        CoreFixture.pod(name, claims: claims)
    }

    private func wanting(_ name: String, _ count: Int64, more: JSON = [:]) -> Object {
        CoreFixture.pod(
            name, more: more,
            container: ["resources": ["limits": ["example.com/widget": .integer(count)]]])
    }

    private func offer(_ ids: Set<String>, hasPreference: Bool = false) -> AgentInput {
        .devices(
            known: ["example.com/widget"],
            offers: ["example.com/widget": DeviceOffer(healthy: ids, hasPreference: hasPreference)])
    }

    // MARK: Volumes

    @Test mutating func `A volume is staged for its first pod and unstaged after its last`() {
        node.feed(.pod(pod("a", "disk")))
        node.feed(.pod(pod("b", "disk")))
        #expect(node.take() == ["stage", "publish", "start a", "publish", "start b"])
        node.delete("a")
        #expect(node.take() == ["unpublish"])
        node.delete("b")
        #expect(node.take() == ["unpublish", "unstage"])
        #expect(node.records.mounts.isEmpty && node.shown.isEmpty)
    }

    @Test mutating func `An unstage waits for the stage of a pod that was deleted meanwhile`() {
        node.holds = ["stage"]
        node.feed(.pod(pod("a", "disk")))
        node.delete("a")
        node.pass(seconds: 100)
        #expect(node.take() == ["stage"])
        #expect(Publication.volumesInUse(node.records.mounts) != nil)
        node.answer()
        #expect(node.take() == ["unstage"])
        #expect(node.records.mounts.isEmpty)
    }

    @Test mutating func `A call that timed out is undone only after another deadline`() {
        node.holds = ["stage"]
        node.feed(.pod(pod("a", "disk")))
        node.delete("a")
        node.pass(seconds: 120)
        node.answer(DriverFailure("no answer", isUnmounted: true))
        node.pass(seconds: 119)
        #expect(node.take() == ["stage"])
        node.pass(seconds: 1)
        #expect(node.take() == ["unstage"])
    }

    @Test mutating func `An earlier agent's call is not overtaken, and its repetition settles it`()
    {
        node.holds = ["stage"]
        node.feed(.pod(pod("a", "disk")))
        var deleted: CoreFixture = node.successor()
        deleted.feed(.listed(uids: []))
        deleted.pass(seconds: 119)
        #expect(deleted.take().isEmpty)
        deleted.pass(seconds: 1)
        #expect(deleted.take() == ["unstage"])
        var kept: CoreFixture = node.successor()
        kept.feed(.pod(pod("a", "disk")))
        kept.delete("a")
        #expect(kept.take() == ["stage", "publish", "start a", "unpublish", "unstage"])
    }

    @Test(arguments: [DriverFailure.Kind.refused, .unknown])
    mutating func `Only a stage that was refused needs no unstage`(kind: DriverFailure.Kind) {
        node.holds = ["stage"]
        node.feed(.pod(pod("a", "disk")))
        node.answer(DriverFailure("no", kind: kind, isUnmounted: true))
        node.delete("a")
        #expect(node.take() == (kind == .refused ? ["stage"] : ["stage", "unstage"]))
        #expect(node.events.contains("FailedMount") && node.records.mounts.isEmpty)
    }

    @Test mutating func `A failed unstage frees the pod and keeps the volume in use`() {
        node.feed(.pod(pod("a", "disk")))
        node.holds = ["unstage"]
        node.delete("a")
        node.answer(DriverFailure("busy"))
        #expect(node.shown.isEmpty && Publication.volumesInUse(node.records.mounts) != nil)
        node.pass(seconds: 1)
        node.answer(DriverFailure("busy"))
        node.pass(seconds: 1)
        node.answer()
        #expect(node.records.mounts.isEmpty && node.events.contains("FailedUnmount"))
    }

    @Test(arguments: [DriverFailure.Kind.refused, .notFound])
    mutating func `A volume that was never published stays in use until it is unstaged`(
        kind: DriverFailure.Kind
    ) {
        let refusal = DriverFailure("no", kind: kind, isUnmounted: true)
        node.holds = ["publish", "unstage"]
        node.feed(.pod(pod("a", "disk")))
        node.answer(refusal)
        node.delete("a")
        for _ in 0..<3 {
            node.answer(refusal)
            node.pass(seconds: 5)
            #expect(node.shown.isEmpty && Publication.volumesInUse(node.records.mounts) != nil)
        }
        node.answer()
        #expect(node.records.mounts.isEmpty)
    }

    @Test mutating func `A refused stage does not undo an earlier one`() {
        node.holds = ["stage"]
        node.feed(.pod(pod("a", "disk")))
        node.answer(DriverFailure("the connection broke", isUnmounted: true))
        node.pass(seconds: 1)
        node.answer(DriverFailure("no", kind: .refused, isUnmounted: true))
        node.delete("a")
        #expect(node.take() == ["stage", "stage", "unstage"])
    }

    @Test
    mutating func `No driver is called without a record, but a full disk keeps nothing mounted`() {
        node.holds = ["saveMount"]
        node.feed(.pod(pod("a", "disk")))
        node.answer(DriverFailure("no space"))
        #expect(node.take().isEmpty)
        node.holds = []
        node.pass(seconds: 1)
        #expect(node.take() == ["stage", "publish", "start a"])
        node.holds = ["saveMount"]
        node.delete("a")
        node.answer(DriverFailure("no space"))
        #expect(node.take() == ["unpublish", "unstage"])
    }

    @Test mutating func `A hundred pods that are stuck on mounts hold up no other`() {
        node.holds = ["stage"]
        for number in 0..<100 { node.feed(.pod(pod("stuck-\(number)", "disk-\(number)"))) }
        node.holds = []
        node.feed(.pod(pod("plain")))
        node.feed(.pod(pod("other", "disk")))
        #expect(node.take().dropFirst(100) == ["start plain", "stage", "publish", "start other"])
    }

    @Test mutating func `A mount is adopted without a call, and made again after a reboot`() throws
    {
        node.feed(.pod(pod("a", "disk")))
        let stored: Object = try #require(node.shown["a"])
        var restarted: CoreFixture = node.successor()
        restarted.feed(.pod(stored))
        #expect(restarted.take().isEmpty)
        var rebooted: CoreFixture = node.successor(boot: "next")
        rebooted.holds = ["awaitAttachment"]
        rebooted.feed(.pod(stored))
        guard case .awaitAttachment(_, trustsSaved: false) = rebooted.held.first?.call else {
            return _ = Issue.record("the saved attachment was trusted")
        }
        rebooted.answer()
        #expect(rebooted.take() == ["stage", "publish", "start a"])
    }

    @Test mutating func `A volume that no container uses is not mounted`() {
        var unused: Object = pod("a", "disk")
        unused.spec.updateEach("containers") { $0["volumeMounts"] = nil }
        node.feed(.pod(unused))
        #expect(node.take() == ["start a"])
        var debugged: Object = unused
        let mounts: JSON = [["name": "disk", "mountPath": "/v"]]
        debugged.spec["ephemeralContainers"] = [
            ["name": "e", "image": "i", "volumeMounts": mounts]
        ]
        debugged.revision = 1_000
        node.feed(.pod(debugged))
        #expect(node.take() == ["stage", "publish", "start a"])
    }

    @Test func `A record of release 0.3 reads and writes as it did`() {
        let json: JSON = [
            "step": "done", "boot": "b", "driver": "d", "handle": "h", "staging": "s",
            "attached": true, "mount": true,
        ]
        #expect(Publication(json).json == json)
    }

    /// Whatever the driver answers and whenever pods come and go, a volume has one call under way,
    /// and in the end nothing is left.
    @Test(arguments: UInt64(1)...30) mutating func `Calls never overlap`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        node.holds = ["stage", "publish", "unpublish", "unstage", "saveMount"]
        for step in 0..<150 {
            switch random.below(6) {
            case 0: node.feed(.pod(pod("p\(step)", "disk-\(random.below(2))")))
            case 1: node.delete("p\(random.below(step + 1))")
            case 2: node.pass(seconds: UInt64(random.below(130)))
            default:
                guard !node.held.isEmpty else { continue }
                node.answer(random.chance(1, in: 4) ? DriverFailure("failed") : nil)
            }
            #expect(Set(node.held.map(\.subject)).count == node.held.count)
        }
        node.holds = []
        while !node.held.isEmpty { node.answer() }
        for step in 0..<150 { node.delete("p\(step)") }
        node.pass(seconds: 600)
        #expect(node.records.mounts.isEmpty && node.mounted.isEmpty && node.shown.isEmpty)
    }

    // MARK: Devices

    @Test mutating func `A device has one pod, and a pod waits for its device`() {
        node.feed(offer(["w0", "w1", "w2"], hasPreference: true))
        node.feed(.pod(wanting("a", 2)))
        node.feed(.pod(wanting("b", 2)))
        #expect(node.take() == ["w2", "w1", "start a"])
        #expect(node.events.contains("FailedAllocateDevices"))
        node.delete("a")
        node.pass(seconds: 1)
        #expect(node.take() == ["w2", "w1", "start b"])
    }

    @Test(arguments: [true, false])
    mutating func `A node that has lost its records waits for the plugin`(nodeRemembers: Bool) {
        var restored: Object = wanting("a", 1)
        restored.status["startTime"] = "2026-01-02T03:04:05Z"
        if nodeRemembers {
            node.node.setAnnotation(NodeCore.deviceResourcesAnnotation, "a/b,example.com/widget")
        } else {
            let shown: JSON = [["name": "example.com/widget"]]
            restored.status["containerStatuses"] = [
                ["name": "c", "allocatedResourcesStatus": shown]
            ]
        }
        node.feed(.pod(restored))
        node.pass(seconds: 60)
        #expect(node.take().isEmpty)
        node.feed(offer(["w0"]))
        node.pass(seconds: 10)
        #expect(node.take() == ["w0", "start a"])
    }

    @Test mutating func `A resource of the operator needs no device`() {
        node.feed(.pod(wanting("a", 1)))
        #expect(node.take() == ["start a"])
    }

    @Test mutating func `A shared claim is prepared once, and not unprepared during that`() {
        let claim = Object(kind: .resourceClaim, json: ["metadata": ["name": "g", "uid": "g"]])
        node.claims = [PreparedClaim(claim, driver: "gpu.example")]
        func user(_ name: String) -> Object {
            CoreFixture.pod(
                name, more: ["resourceClaims": [["name": "g", "resourceClaimName": "g"]]])
        }
        node.holds = ["prepareClaim"]
        for name in ["a", "b", "c"] { node.feed(.pod(user(name))) }
        node.answer()
        #expect(node.take().sorted() == ["prepareClaim", "start a", "start b", "start c"])
        for name in ["a", "b", "c"] { node.delete(name) }
        #expect(node.take() == ["unprepareClaim"])
        node.feed(.pod(user("d")))
        node.delete("d")
        #expect(node.take() == ["prepareClaim"])
        node.answer()
        #expect(node.take() == ["unprepareClaim"] && node.records.claims.isEmpty)
    }
}
