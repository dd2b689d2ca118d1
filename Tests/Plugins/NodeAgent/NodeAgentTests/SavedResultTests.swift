import AgentCore
import Documents
import Objects
import Testing

/// A power cut takes the runtime's last records, and no server has heard of the containers' ends.
@Suite struct SavedResultTests {
    private var node = CoreFixture()

    private func pod(_ policy: String, hasInit: Bool = false) -> Object {
        var more: JSON = ["restartPolicy": .string(policy)]
        if hasInit { more["initContainers"] = [["name": "a", "image": "i"]] }
        return CoreFixture.pod("p", more: more)
    }

    /// Ends the container that was started last.
    private mutating func end(_ code: Int32) throws {
        var ended: RuntimeContainer = try #require(node.found["p"]?.1.last)
        ended.state = .exited(code: code, finishedAt: "2026-01-02T03:04:06Z")
        node.feed(.report(uid: "p", .containerExited(ended)))
    }

    /// The agent after the power cut, once a server has shown it `stored`.
    private func rebooted(_ stored: Object, finding state: RuntimeContainer.State? = nil)
        -> CoreFixture
    {
        var next: CoreFixture = node.successor(boot: "next")
        if let state, var (sandbox, containers) = node.found["p"] {
            sandbox.isReady = false
            for index in containers.indices { containers[index].state = state }
            next.found["p"] = (sandbox, containers)
        }
        next.feed(.pod(stored))
        next.feed(.listed(uids: ["p"]))
        return next
    }

    @Test(
        arguments: ["OnFailure", "Never"],
        [nil, .created, .lost, .exited(code: 255, finishedAt: "")] as [RuntimeContainer.State?])
    mutating func `A finished pod stays finished`(policy: String, state: RuntimeContainer.State?)
        throws
    {
        let new: Object = pod(policy, hasInit: true)
        node.feed(.pod(new))
        var statuses: [Object] = [new, try #require(node.shown["p"])]
        try end(0)
        statuses.append(try #require(node.shown["p"]))
        try end(0)
        for stored in statuses {
            let next: CoreFixture = rebooted(stored, finding: state)
            let status: JSON = try #require(next.shown["p"]).status
            #expect(next.log.isEmpty && status["phase"] == "Succeeded")
            for list in ["initContainerStatuses", "containerStatuses"] {
                #expect(status[list]?[0]?.path("state", "terminated", "exitCode") == 0)
            }
            #expect(next.results == node.results)
        }
    }

    @Test mutating func `A failure keeps its exit code`() throws {
        node.feed(.pod(pod("Never")))
        let stored: Object = try #require(node.shown["p"])
        try end(3)
        let status: JSON? = rebooted(stored).shown["p"]?.status
        #expect(status?["containerStatuses"]?[0]?.path("state", "terminated", "exitCode") == 3)
    }

    @Test(arguments: ["OnFailure", "Always"])
    mutating func `An init container runs again for a pod that is not over`(policy: String) throws {
        node.feed(.pod(pod(policy, hasInit: true)))
        try end(0)
        let stored: Object = try #require(node.shown["p"])
        try end(1)
        #expect(node.results.isEmpty)
        #expect(rebooted(stored).found["p"]?.1.map(\.name) == ["a"])
    }

    @Test mutating func `An exit at the agent's request is no result`() throws {
        node.feed(.pod(pod("OnFailure")))
        node.feed(.report(uid: "p", .failed(RuntimeError("Evicted", "no room"))))
        #expect(node.shown["p"]?.status["phase"] == "Failed" && node.results.isEmpty)
    }
}
