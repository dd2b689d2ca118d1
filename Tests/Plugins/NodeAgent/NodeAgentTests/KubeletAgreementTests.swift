import AgentCore
import Basics
import CRI
import CRIClient
import Documents
import Host
import Objects
import PodRuntime
import Resources
import Testing
import Views

/// What `tools/comparisons/node-compare` has seen a kubelet do.
@Suite struct KubeletAgreementTests {
    private func config(_ pod: Object, image: RuntimeImage? = nil) -> CRIContainerConfig {
        var sandbox = SandboxConfiguration(
            uid: "u", namespace: "n", name: "p", usesHostNetwork: false)
        sandbox.pod = pod.json
        var container = ContainerConfiguration(
            name: "c", attempt: 0, image: "i", command: [], arguments: [])
        container.resolvedImage = image
        let mapping = CRIMapping(
            owner: "o", nodeDirectory: "/n", cgroups: PodCgroups(name: "n", isPrivate: false),
            memoryBytes: 0)
        return mapping.container(container, in: sandbox)
    }

    @Test func `The runtime is told the image's user, so that it adds that user's groups`() {
        var image = RuntimeImage(id: "i")
        image.userName = "cook"
        let pod: Object = PodBuilder.pod("p")
        #expect(config(pod, image: image).linux.securityContext.runAsUsername == "cook")
        (image.userName, image.userID) = ("", 7)
        #expect(config(pod, image: image).linux.securityContext.runAsUser.value == 7)
    }

    @Test func `A container without a request has the weight of its pod's limit`() {
        let pod = PodBuilder.pod("p", more: ["resources": ["limits": ["cpu": "900m"]]])
        #expect(config(pod).linux.resources.cpuShares == 921)
    }

    @Test(arguments: [(2, 29, 0), (3, 29, 1), (3, 30, 2)])
    func `What does not fit a resolver is named`(servers: Int, domains: Int, warnings: Int) {
        let settings: JSON = [
            "nameservers": .array((1...servers).map { .string("192.0.2.\($0)") }),
            "searches": .array((1...domains).map { .string("d\($0)") }),
        ]
        var named: [Substring?] = []
        let resolver = PodNames(PodBuilder.pod("p", more: ["dnsConfig": settings]), domain: "c")
            .resolver(host: ResolverConfiguration(""), clusterDNS: IPAddress("10.0.0.1")) {
                named.append($0.split(separator: ":").last)
            }
        #expect(resolver.nameservers.count == 3 && resolver.searches.count == 32)
        #expect(named == Array([" 192.0.2.3", " d30"].prefix(warnings)))
    }

    @Test(arguments: [(3, 4096), (4, 3072)])
    func `A message is its file's end, cut to its share`(containers: Int, length: Int) throws {
        let directory = PodDirectory(path: "/tmp/martlet-message-\(UInt64.random(in: 0 ... .max))")
        defer { Files.remove(directory.path) }
        try Files.makeDirectories(directory.containerPath("a_0"))
        let end = "b" + String(repeating: "c", count: 4095)
        try Files.write(Bytes("a\(end)".utf8), to: directory.containerPath("a_0/termination-log"))
        let specs: [JSON] = "abcd".prefix(containers).map {
            ["name": .string("\($0)"), "image": "i"]
        }
        var driver = Driver(
            PodBuilder.pod("p", containers: .array(specs), more: ["restartPolicy": "Never"]))
        _ = driver.begin() + driver.started("a")
        let ended = RuntimeContainer(
            id: "a0", sandbox: "u1", name: "a", attempt: 0, image: "i",
            state: .exited(code: 1, finishedAt: ""), startedAt: "")
        _ = driver.lifecycle.containerExited(
            directory.ended(ended), now: driver.now, wall: driver.wall)
        let shown = CoreV1.PodStatus(driver.status()).containerStatuses[0].state.terminated.message
        #expect(shown == String(end.prefix(length)))
    }

    @Test func `A failed postStart hook leaves the container its grace period`() {
        let hooked: JSON = ["name": "c", "image": "i", "lifecycle": ["postStart": ["exec": [:]]]]
        let more: JSON = ["terminationGracePeriodSeconds": 45]
        var driver = Driver(PodBuilder.pod("p", containers: [hooked], more: more))
        _ = driver.begin() + driver.started("c")
        let actions = driver.lifecycle.postStartFinished(
            "c", id: "c0", failure: "broken", now: driver.now)
        #expect(actions.contains(.stopContainer(id: "c0", graceSeconds: 45)))
    }

    @Test(arguments: [Int32(0), 143])
    func `After a failed postStart hook, the exit code decides on a restart`(code: Int32) {
        let hooked: JSON = ["name": "c", "image": "i", "lifecycle": ["postStart": ["exec": [:]]]]
        let more: JSON = ["restartPolicy": "OnFailure"]
        var driver = Driver(PodBuilder.pod("p", containers: [hooked], more: more))
        _ = driver.begin() + driver.started("c")
        _ = driver.lifecycle.postStartFinished("c", id: "c0", failure: "broken", now: driver.now)
        #expect(driver.exited("c", code: code).starts == (code == 0 ? [] : ["c1"]))
    }

    @Test func `A failed pod stays initialized when its sidecar has stopped`() {
        let sidecar: JSON = ["name": "s", "image": "i", "restartPolicy": "Always"]
        let more: JSON = ["restartPolicy": "Never", "initContainers": [sidecar]]
        var driver = Driver(PodBuilder.pod("p", more: more))
        _ = driver.begin() + driver.started("s") + driver.started("c")
        _ = driver.exited("c", code: 3) + driver.exited("s", code: 0)
        #expect(driver.lifecycle.phase == "Failed" && driver.condition("Initialized") == "True")
    }

    @Test(arguments: [true, false])
    func `A sandbox that died while the agent was away gets one event`(isReady: Bool) {
        let sandbox = PodSandbox(
            id: "u1", namespace: "default", name: "p", ip: "10.64.1.2", isReady: isReady)
        var driver = Driver(PodBuilder.pod("p"), sandbox: sandbox)
        #expect(driver.pass(0).events == (isReady ? [] : ["SandboxChanged"]))
        #expect(driver.pass(1).events.isEmpty)
    }

    @Test func `A container whose command cannot be run has been created`() {
        var driver = Driver(PodBuilder.pod("p", more: ["restartPolicy": "Never"]))
        _ = driver.begin()
        var error = RuntimeError("StartError", "not found")
        error.container = RuntimeContainer(
            id: "c0", sandbox: "u1", name: "c", attempt: 0, image: "i",
            state: .exited(code: 128, finishedAt: ""), startedAt: "")
        error.container?.imageID = "sha256:1"
        let actions = driver.lifecycle.containerFailed(
            "c", error, now: driver.now, wall: driver.wall)
        let status: JSON? = driver.status()["containerStatuses"]?[0]
        #expect(actions.events == ["Created", "Failed"])
        #expect(status?["containerID"] == "martlet://c0" && status?["imageID"] == "sha256:1")
    }

    @Test func `A pod on the host's network has its address before its sandbox`() {
        #expect(
            Driver(PodBuilder.pod("p", more: ["hostNetwork": true])).status()["podIP"]
                == "192.0.2.2")
        #expect(Driver(PodBuilder.pod("p")).status()["podIP"] == nil)
    }

    @Test func `Of a pod that ends unstarted, only the first init container is terminated`() {
        let inits: JSON = [["name": "a", "image": "i"], ["name": "b", "image": "i"]]
        var driver = Driver(PodBuilder.pod("p", more: ["initContainers": inits]))
        _ = driver.lifecycle.objectRemoved(now: driver.now)
        let all: [JSON] = ["initContainerStatuses", "containerStatuses"].flatMap {
            driver.status()[$0]?.elements ?? []
        }
        #expect(all.map { $0.path("state", "terminated") != nil } == [true, false, false])
    }

    @Test func `A pod that ends with its sandbox gets no event about a new one`() {
        var driver = Driver(PodBuilder.pod("p", more: ["restartPolicy": "Never"]))
        _ = driver.begin() + driver.started("c")
        #expect(driver.lifecycle.sandboxLost(now: driver.now, wall: driver.wall).events.isEmpty)
    }

    @Test func `An ephemeral container is not shown as started`() {
        let more: JSON = ["ephemeralContainers": [["name": "e", "image": "i"]]]
        var driver = Driver(PodBuilder.pod("p", more: more))
        _ = driver.begin() + driver.started("c") + driver.started("e")
        let status: JSON? = driver.status()["ephemeralContainerStatuses"]?[0]
        #expect(status?.path("state", "running") != nil && status?["started"] == nil)
    }
}
