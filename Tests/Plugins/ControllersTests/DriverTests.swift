import Basics
import Controllers
import Documents
import Kinds
import Objects
import Scheduler
import Testing

private func yaml(_ text: String) -> JSON { (try? YAML.parse(Bytes(text.utf8))) ?? .null }

extension TestCluster {
    fileprivate static func withDrivers() -> TestCluster {
        var cluster = TestCluster(
            StorageControllers.reconcilers(localStorage: false)
                + DeviceControllers.reconcilers + [Scheduler()])
        for name in ["n1", "n2"] {
            let metadata = "{name: \(name), uid: \(name), labels: {host: \(name)}}"
            let status = "{allocatable: {pods: '99'}, conditions: [{type: Ready, status: 'True'}]}"
            cluster.put(
                Object(kind: .node, json: yaml("{metadata: \(metadata), status: \(status)}")))
        }
        cluster.add(.deviceClass, "any", "spec: {}")
        return cluster
    }

    fileprivate mutating func add(_ kind: ResourceKind, _ name: String, _ fields: String) {
        let json: JSON = yaml("{metadata: {name: \(name)}, \(fields)}")
        create(kind, json, in: kind.isNamespaced ? "default" : "")
        settle()
    }

    fileprivate mutating func patch(_ kind: ResourceKind, _ name: String, _ fields: String) {
        guard var object = get(kind, name, in: kind.isNamespaced ? "default" : "") else {
            Issue.record("no \(kind.kind) \(name)")
            return
        }
        object.json = MergePatch.apply(yaml("{\(fields)}"), to: object.json)
        put(object)
        settle()
    }

    fileprivate mutating func addPod(_ name: String, _ fields: String) {
        add(.pod, name, "spec: {containers: [{name: c, image: i}], \(fields)}")
    }

    fileprivate func node(of pod: String) -> JSON? { get(.pod, pod)?.spec["nodeName"] }

    fileprivate func message(of pod: String) -> String {
        get(.pod, pod)?.status["conditions"]?[0]?["message"]?.stringValue ?? ""
    }
}

struct CSIControlTests {
    private var cluster = TestCluster.withDrivers()

    private var attached: [JSON?] {
        cluster.all(.volumeAttachment, in: "").map { $0.spec["nodeName"] }
    }

    private mutating func addVolume(_ name: String, mode: String = "ReadWriteOnce") {
        let source = "csi: {driver: d, volumeHandle: \(name)}"
        cluster.add(
            .persistentVolume, name,
            "spec: {capacity: {storage: 1Gi}, accessModes: [\(mode)], \(source)}")
        addClaim(name, "accessModes: [\(mode)], volumeName: \(name)")
    }

    private mutating func addClaim(_ name: String, _ fields: String) {
        cluster.add(
            .persistentVolumeClaim, name, "spec: {resources: {requests: {storage: 1Gi}}, \(fields)}"
        )
    }

    private mutating func use(_ claim: String, by pod: String, _ fields: String) {
        let volume = "{name: v, persistentVolumeClaim: {claimName: \(claim)}}"
        cluster.addPod(pod, "volumes: [\(volume)], \(fields)")
    }

    @Test(arguments: ["unmount", "taint", "silence"])
    mutating func `A volume moves only after its node has let go`(_ end: String) {
        addVolume("v")
        use("v", by: "old", "nodeName: n1")
        cluster.patch(.node, "n1", "status: {volumesInUse: ['kubernetes.io/csi/d^v']}")
        use("v", by: "new", "nodeName: n2")
        #expect(cluster.events.contains { $0.contains("Multi-Attach") })
        cluster.patch(.pod, "old", "status: {phase: Failed}")
        #expect(attached == ["n1"])
        switch end {
        case "unmount": cluster.patch(.node, "n1", "status: {volumesInUse: null}")
        case "taint":
            let taint = "{key: node.kubernetes.io/out-of-service, effect: NoExecute}"
            cluster.patch(.node, "n1", "spec: {taints: [\(taint)]}")
        default:
            cluster.patch(.node, "n1", "status: {conditions: [{type: Ready, status: Unknown}]}")
            cluster.wait(seconds: 350)
            #expect(attached == ["n1"])
            cluster.wait(seconds: 20)
        }
        #expect(attached == ["n2"])
    }

    @Test(arguments: [false, true])
    mutating func `An attachment goes although its PersistentVolume went first`(_ isHeld: Bool) {
        addVolume("v")
        use("v", by: "p", "nodeName: n1")
        cluster.patch(.node, "n1", "status: {volumesInUse: ['kubernetes.io/csi/d^v']}")
        let name: String = CSIVolume(driver: "d", handle: "v").attachmentName(node: "n1")
        if isHeld { cluster.patch(.volumeAttachment, name, "metadata: {finalizers: [a.b/c]}") }
        cluster.delete(.pod, "p", grace: 0)
        cluster.settle()
        cluster.delete(.persistentVolumeClaim, "v")
        cluster.settle()
        cluster.delete(.persistentVolume, "v", in: "")
        cluster.settle()
        #expect(cluster.all(.persistentVolume, in: "").isEmpty && attached == ["n1"])
        cluster.patch(.node, "n1", "status: {volumesInUse: null}")
        #expect(
            cluster.get(.volumeAttachment, name, in: "")?.isBeingDeleted == (isHeld ? false : nil))
    }

    @Test mutating func `An attachment that someone else made needs no PersistentVolume`() {
        let source: String = "source: {persistentVolumeName: absent}"
        cluster.add(.volumeAttachment, "other", "spec: {attacher: d, nodeName: n1, \(source)}")
        #expect(attached == ["n1"])
    }

    @Test mutating func `A shared volume is attached to each node, if its driver attaches`() {
        addVolume("v", mode: "ReadWriteMany")
        for node in ["n1", "n2"] { use("v", by: node, "nodeName: \(node)") }
        #expect(Set(attached) == ["n1", "n2"])
        cluster.add(.csiDriver, "d", "spec: {attachRequired: false}")
        #expect(attached.isEmpty)
    }

    @Test mutating func `A node takes no more volumes than its CSINode allows`() {
        cluster.add(
            .csiNode, "n1", "spec: {drivers: [{name: d, nodeID: a, allocatable: {count: 1}}]}")
        for name in ["a", "b"] { addVolume(name) }
        for (pod, claim) in [("first", "a"), ("same", "a"), ("other", "b")] {
            use(claim, by: pod, "nodeSelector: {host: n1}")
        }
        #expect(cluster.node(of: "same") == "n1")
        #expect(cluster.message(of: "other").contains("exceed max volume count"))
        for pod in ["first", "same"] { cluster.patch(.pod, pod, "status: {phase: Succeeded}") }
        #expect(cluster.node(of: "other") == "n1")
    }

    @Test mutating func `A volume is provisioned where its driver has room`() {
        cluster.add(.csiDriver, "d", "spec: {storageCapacity: true}")
        cluster.add(.storageClass, "s", "provisioner: d, volumeBindingMode: WaitForFirstConsumer")
        addClaim("c", "accessModes: [ReadWriteOnce], storageClassName: s")
        use("c", by: "p", "restartPolicy: Never")
        for (node, room) in [("n1", "1Mi"), ("n2", "2Gi")] {
            #expect(cluster.message(of: "p").contains("2 node(s) did not have enough free storage"))
            let place = "nodeTopology: {matchLabels: {host: \(node)}}"
            cluster.add(
                .csiStorageCapacity, node, "storageClassName: s, capacity: \(room), \(place)")
        }
        let claim = cluster.get(.persistentVolumeClaim, "c")
        #expect(claim?.annotation("volume.kubernetes.io/selected-node") == "n2")
    }
}

struct DeviceAllocationTests {
    private var cluster = TestCluster.withDrivers()

    private mutating func offer(_ devices: String, on node: String = "n1", slices: Int = 1) {
        let pool = "pool: {name: \(node), generation: 1, resourceSliceCount: \(slices)}"
        cluster.add(
            .resourceSlice, node,
            "spec: {driver: d, nodeName: \(node), \(pool), devices: [\(devices)]}")
    }

    /// A claim and a pod of this name.
    private mutating func claim(_ name: String, _ requests: String, _ more: String = "config: []") {
        cluster.add(.resourceClaim, name, "spec: {devices: {requests: [\(requests)], \(more)}}")
        cluster.addPod(name, "resourceClaims: [{name: c, resourceClaimName: \(name)}]")
    }

    private func request(_ fields: String = "count: 1", name: String = "r") -> String {
        "{name: \(name), exactly: {deviceClassName: any, \(fields)}}"
    }

    private func selecting(_ expression: String) -> String {
        "selectors: [{cel: {expression: \"\(expression)\"}}]"
    }

    private func devices(of claim: String) -> [String] {
        (cluster.get(.resourceClaim, claim).map(DeviceClaims.results) ?? []).compactMap {
            $0["device"]?.stringValue
        }
    }

    @Test mutating func `A claim from a template lives as long as its pod runs`() {
        offer("{name: a}", on: "n2")
        for name in ["p", "q"] {
            cluster.addPod(name, "resourceClaims: [{name: c, resourceClaimTemplateName: t}]")
        }
        #expect(cluster.message(of: "p").isEmpty)
        cluster.add(
            .resourceClaimTemplate, "t", "spec: {spec: {devices: {requests: [\(request())]}}}")
        #expect(cluster.node(of: "p") == "n2")
        #expect(cluster.message(of: "q").contains("2 cannot allocate all claims"))
        cluster.patch(.pod, "p", "status: {phase: Succeeded}")
        #expect(cluster.node(of: "q") == "n2")
        #expect(cluster.all(.resourceClaim).map { $0.name.prefix(4) } == ["q-c-"])
    }

    @Test mutating func `A shared claim is freed with its last pod`() {
        offer("{name: a}", on: "n2")
        claim("c", request())
        cluster.addPod("second", "resourceClaims: [{name: c, resourceClaimName: c}]")
        cluster.addPod("pinned", "nodeName: n2, resourceClaims: [{name: c, resourceClaimName: c}]")
        #expect(cluster.node(of: "second") == "n2")
        #expect(cluster.get(.resourceClaim, "c").map(DeviceClaims.consumers)?.count == 3)
        for pod in ["c", "second", "pinned"] {
            #expect(devices(of: "c") == ["a"])
            cluster.patch(.pod, pod, "status: {phase: Succeeded}")
        }
        #expect(devices(of: "c").isEmpty)
        #expect(cluster.get(.resourceClaim, "c")?.finalizers == [])
    }

    @Test mutating func `Selectors see typed attributes, and a failure is named`() {
        offer(
            "{name: a, attributes: {v: {version: 1.0.0}}}, "
                + "{name: b, attributes: {v: {version: 2.1.0}}}"
        )
        let newer = "device.attributes['d'].v.isGreaterThan(semver('2.0.0'))"
        claim("new", request(selecting("\(newer) && !has(device.attributes['other'].x)")))
        #expect(devices(of: "new") == ["b"])
        claim("bad", request(selecting("device.attributes['d'].missing")))
        #expect(cluster.message(of: "bad").contains("claim bad, r: no such key: missing"))
    }

    @Test mutating func `A selector that fails on one node keeps the pod from all`() {
        offer("{name: a, attributes: {ok: {bool: true}}}")
        offer("{name: b}", on: "n2")
        claim("p", request(selecting("device.attributes['d'].ok")))
        #expect(cluster.message(of: "p").hasPrefix("CEL runtime error"))
        cluster.patch(.resourceSlice, "n2", "spec: {devices: []}")
        #expect(cluster.node(of: "p") == "n1")
    }

    private func wanting(_ count: Int, _ name: String = "c", _ more: String = "image: i") -> String
    {
        "{name: \(name), \(more), resources: {limits: {example.com/gpu: \(count)}}}"
    }

    @Test mutating func `A class stands for an extended resource where no plugin offers it`() {
        offer("{name: a}")
        for name in ["p", "q", "r"] {
            cluster.add(.pod, name, "spec: {containers: [\(wanting(1))]}")
        }
        #expect(cluster.message(of: "p").contains("2 Insufficient example.com/gpu"))
        cluster.add(.deviceClass, "gpus", "spec: {extendedResourceName: example.com/gpu}")
        cluster.patch(.node, "n2", "status: {allocatable: {example.com/gpu: '1'}}")
        cluster.wait(seconds: 5)
        #expect(["p", "q", "r"].map(cluster.node) == ["n1", "n2", nil])
        let names = ["p", "q"].map { cluster.get(.pod, $0).flatMap(DeviceClaims.extendedClaim) }
        #expect(names[1] == nil && devices(of: names[0] ?? "") == ["a"])
        cluster.patch(.pod, "p", "status: {phase: Succeeded}")
        cluster.wait(seconds: 5)
        #expect(cluster.node(of: "r") == "n1")
        #expect(cluster.all(.resourceClaim).map { $0.name.prefix(2) } == ["r-"])
    }

    @Test mutating func `Init containers borrow the extended resources of later containers`() {
        offer((0..<5).map { "{name: d\($0)}" }.joined(separator: ","))
        cluster.add(.deviceClass, "gpus", "spec: {extendedResourceName: example.com/gpu}")
        let first = [
            wanting(3, "large"), wanting(1, "side", "image: i, restartPolicy: Always"),
            wanting(1, "small"),
        ].joined(separator: ",")
        cluster.add(.pod, "p", "spec: {initContainers: [\(first)], containers: [\(wanting(1))]}")
        cluster.wait(seconds: 5)
        let pod = cluster.get(.pod, "p")
        #expect(devices(of: pod.flatMap(DeviceClaims.extendedClaim) ?? "").count == 3)
        let shown = (pod.map(DeviceClaims.extendedRequests) ?? []).map {
            "\($0["containerName"]?.stringValue ?? "") \($0["requestName"]?.stringValue ?? "")"
        }
        let wanted = [
            ("large", 1), ("large", 3), ("large", 0), ("side", 1), ("small", 3), ("c", 3),
        ]
        #expect(shown == wanted.map { "\($0) container-\($1)-request-0" })
    }

    @Test mutating func `A claim for extended resources goes when its pod gets a plugin's device`()
    {
        offer("{name: a, bindingConditions: [Up], bindingFailureConditions: [Down]}")
        cluster.add(.deviceClass, "gpus", "spec: {extendedResourceName: example.com/gpu}")
        cluster.add(.pod, "p", "spec: {containers: [\(wanting(1))]}")
        #expect(cluster.all(.resourceClaim).count == 1 && cluster.node(of: "p") == nil)
        cluster.patch(.node, "n1", "status: {allocatable: {example.com/gpu: '1'}}")
        cluster.wait(seconds: 30)
        #expect(cluster.all(.resourceClaim).isEmpty && cluster.node(of: "p") == "n1")
        #expect(cluster.get(.pod, "p").flatMap(DeviceClaims.extendedClaim) == nil)
    }

    @Test mutating func `An earlier alternative wins across nodes`() {
        offer("{name: small}")
        offer("{name: large, attributes: {large: {bool: true}}}", on: "n2")
        let large = selecting("has(device.attributes['d'].large)")
        let options = "{name: x, deviceClassName: any, \(large)}, {name: z, deviceClassName: any}"
        for name in ["p", "q"] { claim(name, "{name: r, firstAvailable: [\(options)]}") }
        #expect(devices(of: "p") + devices(of: "q") == ["large", "small"])
    }

    @Test mutating func `Partitions share counters, and wait for their whole pool`() {
        func part(_ name: String, _ size: Int) -> String {
            "{name: \(name), consumesCounters: [{counterSet: s, "
                + "counters: {m: {value: '\(size)'}}}]}"
        }
        offer(
            [part("left", 4), part("whole", 8), part("right", 4)].joined(separator: ","), slices: 2)
        for name in ["p", "q", "r"] { claim(name, request()) }
        #expect(devices(of: "p").isEmpty)
        let pool = "driver: d, nodeName: n1, pool: {name: n1, generation: 1, resourceSliceCount: 2}"
        let counters = "sharedCounters: [{name: s, counters: {m: {value: '8'}}}]"
        cluster.add(.resourceSlice, "counters", "spec: {\(pool), \(counters)}")
        #expect(["p", "q", "r"].flatMap(devices) == ["left", "right"])
    }

    @Test mutating func `Shares of a device are rounded by its policy`() {
        let policy = "requestPolicy: {default: '2', validRange: {min: '2', step: '2'}}"
        offer("{name: a, allowMultipleAllocations: true, capacity: {b: {value: '10', \(policy)}}}")
        for name in ["p", "q", "r"] { claim(name, request("capacity: {requests: {b: '3'}}")) }
        claim("s", request())
        #expect(["p", "q", "r", "s"].map { devices(of: $0).count } == [1, 1, 0, 1])
    }

    @Test mutating func `A taint keeps claims off a device, and evicts after the toleration`() {
        offer("{name: a, taints: [{key: hot, effect: NoExecute}]}")
        claim("plain", request())
        let toleration = "{key: hot, operator: Exists, effect: NoExecute, tolerationSeconds: 60}"
        claim("brave", request("tolerations: [\(toleration)]"))
        #expect(cluster.node(of: "plain") == nil)
        #expect(cluster.get(.pod, "brave")?.isBeingDeleted == false)
        cluster.wait(seconds: 61)
        #expect(cluster.get(.pod, "brave")?.isBeingDeleted == true)
    }

    @Test mutating func `A pod is bound once its device meets the binding conditions`() {
        offer("{name: a, bindingConditions: [Up], bindingFailureConditions: [Down]}")
        claim("p", request())
        #expect(devices(of: "p") == ["a"] && cluster.node(of: "p") == nil)
        let status = "{driver: d, pool: n1, device: a, conditions: [{type: Up, status: 'True'}]}"
        cluster.patch(.resourceClaim, "p", "status: {devices: [\(status)]}")
        #expect(cluster.node(of: "p") == "n1")
    }

    @Test mutating func `A hopeless search ends, and holds up no other pod`() {
        offer((0..<40).map { "{name: d\($0)}" }.joined(separator: ","))
        // Counting leaves the choice between alternatives to the search.
        let more = ["a", "b"].map { "{name: \($0), deviceClassName: any, count: 21}" }
            .joined(separator: ",")
        claim("costly", request("count: 20") + ", {name: more, firstAvailable: [\(more)]}")
        #expect(cluster.message(of: "costly").contains("too costly"))
        claim("all", request("allocationMode: All"))
        claim("some", request("count: 32"))
        #expect(devices(of: "all").isEmpty && devices(of: "some").count == 32)
    }

    @Test mutating func `Claims that counting rules out are not searched`() {
        offer(
            (0..<40).map { "{name: d\($0), attributes: {g: {int: \($0 % 10)}, i: {int: \($0)}}}" }
                .joined(separator: ","))
        let first = request("count: 10", name: "first") + ","
        let few = selecting("device.attributes['d'].i >= 30")
        claim("none", first + request(selecting("false")))
        claim("few", first + request("count: 11, \(few)"))
        let halves = ["a", "b"].map { request("count: 6, \(few)", name: $0) }
        claim("sum", first + halves.joined(separator: ","))
        claim(
            "match", first + request("count: 5", name: "a"),
            "constraints: [{requests: [a], matchAttribute: d/g}]")
        claim("distinct", request("count: 11"), "constraints: [{distinctAttribute: d/g}]")
        for pod in ["none", "few", "sum", "match", "distinct"] {
            #expect(cluster.message(of: pod).contains("2 cannot allocate all claims"), "\(pod)")
        }
    }

    @Test(arguments: 0..<60) mutating func `Counting refuses nothing that can be met`(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        let all: [(group: Int, size: Int)] = (0..<6).map { _ in (random.below(3), random.below(3)) }
        let wanted: [(count: Int, size: Int)] = (0..<2).map { _ in
            (1 + random.below(2), random.below(3))
        }
        let rule: String? = [nil, "matchAttribute", "distinctAttribute"][seed % 3]
        // Each device goes to the first request, to the second or to neither.
        let isPossible: Bool = (0..<729).contains { (code: Int) -> Bool in
            let owners: [Int] = [1, 3, 9, 27, 81, 243].map { code / $0 % 3 }
            let taken: [Int] = all.indices.filter { owners[$0] < 2 }
            let groups: Int = Set(taken.map { all[$0].group }).count
            guard taken.allSatisfy({ all[$0].size >= wanted[owners[$0]].size }),
                wanted.indices.allSatisfy({ one in owners.count { $0 == one } == wanted[one].count }
                )
            else { return false }
            return rule == nil || groups == (rule == "matchAttribute" ? 1 : taken.count)
        }
        let listed: [String] = all.enumerated().map {
            "{name: d\($0), attributes: {g: {int: \($1.group)}, s: {int: \($1.size)}}}"
        }
        offer(listed.joined(separator: ","))
        let requests: [String] = wanted.enumerated().map {
            let selector = selecting("device.attributes['d'].s >= \($1.size)")
            return request("count: \($1.count), \(selector)", name: "r\($0)")
        }
        let constraints: String = rule.map { "{\($0): d/g}" } ?? ""
        claim("p", requests.joined(separator: ","), "constraints: [\(constraints)]")
        #expect(devices(of: "p").isEmpty != isPossible)
    }

    @Test(arguments: 0..<30) mutating func `The search agrees with trying every choice`(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        let all: [(group: Int, size: Int)] = (0..<5).map { _ in (random.below(3), random.below(3)) }
        let minimums: [Int] = (0..<3).map { _ in random.below(3) }
        let matches: Bool = seed % 2 == 0
        func isValid(_ picked: [Int]) -> Bool {
            Set(picked).count == 3 && zip(picked, minimums).allSatisfy { all[$0].size >= $1 }
                && (all[picked[0]].group == all[picked[2]].group) == matches
        }
        let listed: [String] = all.enumerated().map {
            "{name: d\($0), attributes: {g: {int: \($1.group)}, s: {int: \($1.size)}}}"
        }
        offer(listed.joined(separator: ","))
        let requests: [String] = minimums.enumerated().map {
            request(selecting("device.attributes['d'].s >= \($1)"), name: "r\($0)")
        }
        let rule: String = matches ? "matchAttribute" : "distinctAttribute"
        claim(
            "p", requests.joined(separator: ","),
            "constraints: [{requests: [r0, r2], \(rule): d/g}]")
        let picked: [Int] = devices(of: "p").compactMap { Int($0.dropFirst()) }
        let isPossible: Bool = (0..<125).contains { isValid([$0 % 5, $0 / 5 % 5, $0 / 25]) }
        #expect(isPossible ? isValid(picked) : picked.isEmpty)
    }
}
