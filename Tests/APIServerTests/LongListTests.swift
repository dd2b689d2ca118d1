import Basics
import Documents
import Objects
import Testing

/// 9 MB in all, so that the end of a protobuf list is encoded twice.
@Test func `Streamed lists equal the objects that were created`() async throws {
    let cluster = try await TestCluster()
    var created: [JSON] = []
    for number in 1000..<1300 {
        let data: JSON = ["a": .string(String(repeating: "x", count: 30_000))]
        created.append(
            try await cluster.create(
                TestCluster.configMaps, TestCluster.configMap("c\(number)", ["all": "yes"], data)))
    }
    for index in created.indices {
        for key in ["kind", "apiVersion"] { created[index][key] = nil }
    }
    for query in ["", "?labelSelector=all%3Dyes", "?limit=400", "?resourceVersion=1"] {
        let path = TestCluster.configMaps + query
        let list = await cluster.ask("GET", path).json
        let hasAll = list["items"] == .array(created)
        #expect(hasAll, "\(query)")
        #expect(list.path("metadata", "continue") == nil)
        let protobuf = await cluster.ask("GET", path, accept: "application/vnd.kubernetes.protobuf")
        let isSame = protobuf.body == ProtobufEncoder(list)?.bytes
        #expect(isSame, "\(query)")
        let table = await cluster.ask(
            "GET", path, accept: "application/json;as=Table;g=meta.k8s.io;v=v1")
        #expect(
            table.json["rows"]?.elements.map { $0["cells"]?[0] }
                == created.map { $0.path("metadata", "name") })
    }
}

@Test func `Lists from the cache equal lists from the store while objects change`() async throws {
    let cluster = try await TestCluster()
    var random = SeededRandom(seed: 48)
    // This loads the kind. A limit makes a list read the store.
    _ = await cluster.ask("GET", "/api/v1/configmaps?labelSelector=a")
    for changes in [300, 0, 0, 1, 40] {
        for _ in 0..<changes {
            let namespace = random.chance(1, in: 3) ? "kube-system" : "default"
            let collection = "/api/v1/namespaces/\(namespace)/configmaps"
            let name = String(repeating: "a", count: random.below(20)) + "\(random.below(30))"
            let data: JSON = ["a": .string(String(repeating: "<", count: random.below(200)))]
            if await cluster.ask("POST", collection, TestCluster.configMap(name, [:], data)).status
                == 409
            {
                _ = await cluster.ask("DELETE", collection + "/" + name)
            }
        }
        for path in ["/api/v1/configmaps", TestCluster.configMaps] {
            for accept in ["application/json", "application/vnd.kubernetes.protobuf"] {
                let cached = await cluster.ask("GET", path, accept: accept)
                let stored = await cluster.ask("GET", path + "?limit=1000", accept: accept)
                let isSame = cached.body == stored.body
                #expect(isSame && cached.body.count > 20_000, "\(path) \(accept)")
            }
        }
    }
}

@Test func `Watches that share events get what a watch from history gets`() async throws {
    let cluster = try await TestCluster()
    let path = TestCluster.configMaps
    let version = try await cluster.create(path, TestCluster.configMap("first"))
        .path("metadata", "resourceVersion")?.stringValue
    _ = await cluster.ask("GET", path + "?labelSelector=a")
    let forms = [
        "application/json", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
        "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1beta1",
    ]
    func watches() -> [TestStream] {
        ["", "&labelSelector=on"].flatMap { selector in
            forms.map {
                cluster.begin(
                    "GET", "\(path)?watch=1&resourceVersion=\(version ?? "")\(selector)", accept: $0
                )
            }
        }
    }
    let live = watches() + watches()
    var random = SeededRandom(seed: 48)
    // Each of these is an event with the selector too, of another type.
    try await cluster.create(path, TestCluster.configMap("m", ["on": "0"]))
    var isOn = true
    for step in 1..<20 {
        isOn = !isOn || random.chance(1, in: 2)
        for watch in live { _ = await watch.events(step) }
        let labels: JSON = isOn ? ["on": .string("\(step)")] : [:]
        _ = await cluster.ask("PUT", path + "/m", TestCluster.configMap("m", labels))
    }
    for (index, late) in watches().enumerated() {
        let expected = await late.events(20)
        for watch in [live[index], live[index + live.count / 2]] {
            #expect(await watch.events(20) == expected)
            watch.stop()
        }
        late.stop()
    }
}

/// Pods have stencils. Secrets have none, so repeated lists of them come from `ListedItems`.
@Test(arguments: ["secrets", "pods"])
func `Repeated protobuf lists show every change`(resource: String) async throws {
    let cluster = try await TestCluster()
    let path = "/api/v1/namespaces/default/" + resource
    var random = SeededRandom(seed: 60)
    func create(_ number: Int) async throws {
        var json = resource == "pods" ? TestCluster.pod("") : ["stringData": ["a": "b"]]
        json["metadata"] = [
            "name": .string("n\(number)"), "labels": ["on": .string("\(random.below(2))")],
        ]
        try await cluster.create(path, json)
    }
    for number in 0..<200 { try await create(number) }
    for round in 0..<5 {
        for _ in 0..<[0, 1, 30, 0, 200][round] {
            let number = random.below(200)
            if random.chance(1, in: 4) {
                _ = await cluster.ask("DELETE", "\(path)/n\(number)")
                try await create(number)
            } else {
                // Often of the same size as before.
                let note = String(repeating: "\(round)", count: random.below(2) * 150)
                let answer = await cluster.ask(
                    "PATCH", "\(path)/n\(number)",
                    ["metadata": ["annotations": ["a": .string(note)]]],
                    type: "application/merge-patch+json")
                try #require(answer.status == 200)
            }
        }
        for query in ["?labelSelector=on%3D1", "", "?labelSelector=on&limit=150"] {
            var shell = await cluster.ask("GET", path + query).json
            let items = try #require(shell["items"]?.elements)
            shell["items"] = nil
            let list = try #require(ProtobufEncoder(shell))
            let bytes = items.flatMap { list.encode(item: $0) }
            // The first list notes sizes, the second keeps the items, and the others use them.
            let answers = await withTaskGroup(of: Bytes.self) { tasks in
                for _ in 0..<4 {
                    tasks.addTask {
                        await cluster.ask(
                            "GET", path + query, accept: "application/vnd.kubernetes.protobuf"
                        ).body
                    }
                }
                return await tasks.reduce(into: [Bytes]()) { $0.append($1) }
            }
            for answer in answers {
                let envelope = try ProtobufEnvelope(answer)
                // Only the items, because a continue token holds the time.
                let isSame = answer[envelope.raw].suffix(bytes.count).elementsEqual(bytes)
                #expect(isSame && items.count > 50, "\(round) \(query)")
            }
        }
    }
}
