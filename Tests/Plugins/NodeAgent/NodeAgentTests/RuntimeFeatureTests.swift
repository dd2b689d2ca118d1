import AgentCore
import CRI
import CRIClient
import Documents
import Host
import Objects
import PodRuntime
import Resources
import Testing
import Views

struct RuntimeFeatureTests {
    private static let mount: JSON = [
        "name": "v", "readOnly": true, "recursiveReadOnly": "Enabled",
    ]
    private static let specs: [JSON] = [
        ["hostUsers": false], ["securityContext": ["supplementalGroupsPolicy": "Strict"]],
        ["initContainers": [["volumeMounts": [mount]]]],
    ]

    @Test(arguments: specs)
    func aPodIsAdmittedOnlyIfTheRuntimeHasItsFeature(spec: JSON) {
        let pod: Object = PodBuilder.pod("p", more: spec)
        let rejection = PodAdmission.rejection(pod, isolation: .containers)
        #expect(rejection?.message.contains("its container runtime lacks the feature") == true)
        #expect(PodAdmission.rejection(pod, isolation: .containers, features: .all) == nil)
    }

    @Test func ifPossibleNeedsEveryHandler() {
        let mount = CoreV1.VolumeMount(["readOnly": true, "recursiveReadOnly": "IfPossible"])
        let other = RuntimeFeatures.Handler(
            name: "other", hasUserNamespaces: false, hasRecursiveReadOnly: false)
        let mixed = RuntimeFeatures(handlers: RuntimeFeatures.all.handlers + [other])
        #expect(RuntimeFeatures.all.isRecursivelyReadOnly(mount))
        #expect(!mixed.isRecursivelyReadOnly(mount))
        #expect(!RuntimeFeatures().isRecursivelyReadOnly(mount))
    }

    @Test(arguments: [nil, 0x7001_0000] as [UInt32?])
    func theSandboxItsContainersAndTheirMountsShareOneMapping(first: UInt32?) {
        var sandbox = SandboxConfiguration(
            uid: "u", namespace: "n", name: "p", usesHostNetwork: false)
        sandbox.firstHostID = first
        let mapping = CRIMapping(
            owner: "o", nodeDirectory: "/n", cgroups: PodCgroups(name: "n", isPrivate: false),
            memoryBytes: 0)
        let container = mapping.container(
            ContainerConfiguration(name: "c", attempt: 0, image: "i", command: [], arguments: []),
            in: sandbox)
        let options = mapping.sandbox(sandbox, attempt: 0).linux.securityContext.namespaceOptions
        #expect(options.hasUsernsOptions == (first != nil))
        #expect(container.linux.securityContext.namespaceOptions == options)
        let ids = options.usernsOptions.uids
        let expected: [[UInt32]] = first.map { [[0, $0, 65_536]] } ?? []
        #expect(ids.map { [$0.containerID, $0.hostID, $0.length] } == expected)
        #expect(options.usernsOptions.gids == ids && !container.mounts.isEmpty)
        #expect(container.mounts.allSatisfy { $0.uidMappings == ids && $0.gidMappings == ids })
    }

    @Test func rangesAreDistinctStableAndReused() throws {
        let directory = "/tmp/martlet-ids-\(UInt64.random(in: .min ... .max))"
        defer { Files.remove(directory) }
        let one = HostIDRanges(directory: directory, count: 2)
        let two = HostIDRanges(directory: directory, count: 2)
        let (a, b) = (try one.claim(for: "/a"), try two.claim(for: "/b"))
        #expect(b == a + HostIDRanges.length)
        #expect(try two.claim(for: "/a") == a)
        #expect(throws: RuntimeError.self) { try one.claim(for: "/c") }
        try one.release("/a")
        #expect(try one.claim(for: "/b") == b)
        #expect(try one.claim(for: "/c") == a)
    }
}
