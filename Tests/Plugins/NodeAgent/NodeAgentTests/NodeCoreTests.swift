import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Resources
import Testing

/// Which pods a node takes up, with and without a server.
@Suite struct NodeCoreTests {
    private var node = CoreFixture()

    private static func member(_ uid: String, claims: [String] = []) -> Object {
        var pod: Object = CoreFixture.pod("db-0", claims: claims)
        pod.json.set(.string(uid), at: "metadata", "uid")
        let owner: JSON = ["kind": "StatefulSet", "name": "db", "uid": "db", "controller": true]
        pod.json.set([owner], at: "metadata", "ownerReferences")
        return pod
    }

    private static let deviceClaim: JSON = ["name": "gpu", "resourceClaimName": "gpu"]

    /// Each with whether it starts after a reboot without a server.
    private static let saved: [(pod: Object, isSafe: Bool)] = [
        (CoreFixture.pod("plain"), true), (CoreFixture.pod("local", claims: ["local"]), true),
        (member("pinned", claims: ["local"]), true), (member("free"), false),
        (CoreFixture.pod("attached", claims: ["disk"]), false),
        (CoreFixture.pod("task", more: ["restartPolicy": "OnFailure"]), false),
        (CoreFixture.pod("claimed", more: ["resourceClaims": [deviceClaim]]), false),
    ]

    @Test(arguments: 0..<7, OfflineStart.allCases)
    mutating func `Saved state is not permission`(index: Int, choice: OfflineStart) throws {
        let (pod, isSafe) = Self.saved[index]
        node.feed(.pod(pod))
        var rebooted: CoreFixture = node.successor(boot: "next", offlineStart: choice)
        rebooted.pass(seconds: 600)
        let starts: Bool = choice == .all || (choice == .safe && isSafe)
        #expect(rebooted.log.last == (starts ? "start \(pod.uid)" : nil))
        rebooted.feed(.pod(try #require(node.shown[pod.uid])))
        #expect(rebooted.log.count { $0 == "start \(pod.uid)" } == 1)
    }

    @Test mutating func `A pod that runs restarts its containers without a server`() throws {
        node.feed(.pod(Self.member("free", claims: ["disk"])))
        var next: CoreFixture = node.successor(offlineStart: .none)
        next.pass(seconds: 5)
        var ended: RuntimeContainer = try #require(next.found["free"]?.1.first)
        ended.state = .exited(code: 1, finishedAt: "2026-01-02T03:04:06Z")
        next.feed(.report(uid: "free", .containerExited(ended)))
        #expect(next.take() == ["start free"])
    }

    @Test(arguments: [false, true], [false, true])
    mutating func `A pod that is bound again after a restore waits for its removal`(
        wasDeleted: Bool, isDeletedAgain: Bool
    ) {
        let pod: Object = CoreFixture.pod("a", claims: ["disk"])
        node.feed(.pod(pod))
        node.holds = ["unpublish"]
        if wasDeleted { node.delete("a") }
        node.feed(.listing)
        node.feed(.listed(uids: []))
        node.feed(.pod(pod))
        if isDeletedAgain { node.delete("a") }
        #expect(node.take() == ["stage", "publish", "start a", "unpublish"])
        node.answer()
        let again: [String] = isDeletedAgain ? [] : ["stage", "publish", "start a"]
        #expect(node.take() == ["unstage"] + again)
    }

    @Test mutating func `A saved pod that the server does not list gives its volume back`() {
        node.feed(.pod(CoreFixture.pod("a", claims: ["disk"])))
        var rebooted: CoreFixture = node.successor(boot: "next")
        rebooted.pass(seconds: 60)
        rebooted.feed(.listed(uids: []))
        #expect(rebooted.take() == ["unpublish", "unstage"])
        #expect(rebooted.records.mounts.isEmpty && rebooted.shown.isEmpty)
    }

    @Test mutating func `An ordinal waits for its predecessor on the same node`() throws {
        node.feed(.pod(Self.member("old", claims: ["local"])))
        node.holds = ["stop"]
        node.feed(.pod(Self.member("new", claims: ["local"])))
        #expect(node.take() == ["start old"])
        var ended: RuntimeContainer = try #require(node.found["old"]?.1.first)
        ended.state = .exited(code: 137, finishedAt: "2026-01-02T03:04:06Z")
        node.feed(.report(uid: "old", .containerExited(ended)))
        #expect(node.take() == ["start new"])
    }

    @Test mutating func `A pod that does not fit fails, and one that does keeps its place`() {
        let size: JSON = ["resources": ["requests": ["cpu": "600m"]]]
        for name in ["a", "b"] { node.feed(.pod(CoreFixture.pod(name, container: size))) }
        #expect(node.take() == ["start a"])
        #expect(node.shown["b"]?.status["reason"] == "OutOfcpu")
    }

    @Test mutating func `A selector is judged by the newest Node`() {
        node.feed(.pod(CoreFixture.pod("a")))
        node.node.setLabel("disk", "fast")
        node.feed(.pod(CoreFixture.pod("b", more: ["nodeSelector": ["disk": "fast"]])))
        #expect(node.take() == ["start a", "start b"])
    }

    @Test mutating func `A deleted pod is stopped, and its object removed`() throws {
        node.feed(.pod(CoreFixture.pod("a")))
        var deleted: Object = try #require(node.shown["a"])
        deleted.json.set("2026-01-02T03:04:05Z", at: "metadata", "deletionTimestamp")
        deleted.revision += 1
        node.feed(.pod(deleted))
        #expect(node.shown.isEmpty && node.found.isEmpty && node.core.objects.isEmpty)
    }

    @Test mutating func `A shutdown ends the critical pods last, and admits none`() throws {
        node.feed(.pod(CoreFixture.pod("a")))
        node.feed(.pod(CoreFixture.pod("critical", more: ["priority": 2_000_000_000])))
        _ = node.take()
        node.holds = ["stop"]
        node.feed(.hostShuttingDown(grace: .seconds(30), critical: .seconds(10)))
        node.feed(.pod(CoreFixture.pod("late")))
        node.pass(seconds: 1)
        #expect(node.shown["late"]?.status["reason"] == "NodeShutdown")
        #expect(node.events.count { $0 == "Killing" } == 1)
        node.holds = []
        var ended: RuntimeContainer = try #require(node.found["a"]?.1.first)
        ended.state = .exited(code: 143, finishedAt: "2026-01-02T03:04:06Z")
        node.feed(.report(uid: "a", .containerExited(ended)))
        #expect(node.take() == ["shut down"])
        #expect(["a", "critical"].allSatisfy { node.shown[$0]?.status["reason"] == "Terminated" })
    }

    @Test mutating func `A shutdown before the first list waits for the saved pods`() {
        node.feed(.pod(CoreFixture.pod("a")))
        var next: CoreFixture = node.successor()
        next.feed(.hostShuttingDown(grace: .seconds(30), critical: .seconds(10)))
        #expect(next.log.isEmpty)
        next.pass(seconds: 5)
        #expect(next.log == ["shut down"] && next.events.contains("Killing"))
    }

    @Test mutating func `Nothing starts once the node is stopping`() {
        node.feed(.stopping)
        node.feed(.pod(CoreFixture.pod("a")))
        #expect(node.log.isEmpty && node.shown.isEmpty)
    }
}
