import AgentCore
import Basics
import Documents
import DriverClient
import HTTP
import Host
import PodRuntime
import Testing

@Suite(.timeLimit(.minutes(2))) struct DriverClientTests {
    private struct Handler: DriverHandler {
        let kind: String = "CSI driver"
        let states = Watched<[String]>([])

        func register(_ driver: DriverClient.Driver) { states.update { $0.append(driver.name) } }

        func serve(_ driver: DriverClient.Driver) async {
            await Watched(false).wait { $0 }
            states.update { $0.append("withdrawn") }
        }
    }

    private let node: DriverFixture

    init() throws { node = try DriverFixture() }

    private func failure(of driver: DriverClient.Driver) async -> DriverFailure? {
        do {
            let _: DriverName = try await driver.call("/test/Ask")
            return nil
        } catch {
            return DriverFailure(error)
        }
    }

    @Test(arguments: [
        (GRPCStatus.Code.permissionDenied, DriverFailure.Kind.refused), (.notFound, .notFound),
        (.deadlineExceeded, .unknown), (.aborted, .unknown), (.unavailable, .unknown),
    ])
    func `A status says whether the call is over`(code: GRPCStatus.Code, kind: DriverFailure.Kind)
        async throws
    {
        try await node.serve(["/test/Ask"])
        node.fail("Ask", code)
        let found: DriverFailure? = await failure(of: node.driver("CSI driver"))
        #expect(found?.kind == kind)
        #expect(found?.message.hasPrefix("CSI driver disk.example: Ask: ") == true)
        await node.stop()
    }

    @Test func `An answer that is malformed has an unknown outcome`() async throws {
        try await node.serve(["/test/Ask"])
        #expect(await failure(of: node.driver("CSI driver")) == nil)
        node.answers.withLock { $0["Ask"] = .success([0xff, 0xff, 0xff]) }
        #expect(await failure(of: node.driver("CSI driver"))?.kind == .unknown)
        await node.stop()
    }

    @Test func `A driver is reached only inside the kubelet root, and only while it listens`()
        async throws
    {
        try await node.serve(["/test/Ask"])
        try Files.write([], to: node.directory + "/outside")
        try Files.symbolicLink(node.host.root + "/link", to: node.directory + "/outside")
        let linked = DriverClient.Driver(
            "CSI driver", name: "a", endpoint: "/var/lib/kubelet/link", host: node.host)
        #expect(await failure(of: linked)?.message.contains("is not a socket in") == true)
        #expect(await node.driver("DRA driver").isListening())
        await node.stop()
        try? Files.write([], to: node.socket)
        #expect(await !node.driver("DRA driver").isListening())
    }

    @Test func `A socket is registered, told so, and withdrawn when it goes`() async throws {
        let service: String = "/pluginregistration.Registration/"
        node.answer(
            "GetInfo", with: DriverInfo.with { ($0.type, $0.name) = ("CSIPlugin", "disk.example") })
        try await node.serve([service + "GetInfo", service + "NotifyRegistrationStatus"])
        let handler = Handler()
        let task = Task { await DriverRegistry(node.host, handlers: ["CSIPlugin": handler]).run() }
        await node.calls.wait { $0.count == 2 }
        let told: DriverRegistrationStatus = try node.request(of: "NotifyRegistrationStatus")
        #expect(told.registered)
        Files.remove(node.socket)
        await handler.states.wait { $0.count == 2 }
        #expect(handler.states.value == ["disk.example", "withdrawn"])
        task.cancel()
        await task.value
        await node.stop()
    }

    @Test func `During an upgrade the newer registration counts`() {
        let table = DriverTable<String>(kind: "CSI driver")
        let (old, new) = (node.driver("CSI driver"), node.driver("CSI driver"))
        table.set(new, "new")
        table.set(old, "old")
        #expect(table.current["disk.example"]?.details == "new")
        table.set(new, nil)
        #expect(table.current["disk.example"]?.details == "old")
    }

    @Test func `A record outlives the agent, and a failed write changes nothing`() async throws {
        let folder: String = node.directory + "/ledger"
        let ledger = try Ledger<DeviceGrant>(directory: folder)
        let grant = DeviceGrant(container: "c", resource: "a/b", ids: ["w0"])
        try await ledger.set(grant, key: "k", pod: "u1", on: node.host.runtime)
        #expect(try Ledger<DeviceGrant>(directory: folder)["u1"]["k"]?.ids == ["w0"])
        try await ledger.set(nil, key: "k", pod: "u1", on: node.host.runtime)
        #expect(try Files.entries(folder).isEmpty)
        Files.remove(folder)
        try Files.write([], to: folder)
        await #expect(throws: RuntimeError.self) {
            try await ledger.set(grant, key: "k", pod: "u1", on: node.host.runtime)
        }
        #expect(ledger.all.isEmpty)
    }

    @Test func `Work that waits needs no shared thread, and can be abandoned`() async throws {
        let gate = Locked(())
        let (arrived, isObsolete) = (Watched(0), Watched(false))
        let pipe = Watched(false)
        let holder = Task {
            try await onThread {
                gate.withLock { _ in
                    pipe.update { $0 = true }
                    _ = try? blockOn { await arrived.wait { $0 == 101 } }
                }
            }
        }
        await pipe.wait { $0 }
        await withDiscardingTaskGroup { group in
            for _ in 0..<100 {
                group.addTask {
                    let error = await #expect(throws: RuntimeError.self) {
                        try await abandonable(when: isObsolete) {
                            try await onThread {
                                arrived.update { $0 += 1 }
                                gate.withLock { _ in }
                            }
                        }
                    }
                    #expect(error?.reason == RuntimeError.interrupted)
                }
            }
            await arrived.wait { $0 == 100 }
            isObsolete.update { $0 = true }
        }
        arrived.update { $0 += 1 }
        try await holder.value
    }
}
