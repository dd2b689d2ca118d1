import APIServer
import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import TestSupport
import Testing

/// 9 MB in all, which is more than a list holds between its passes.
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
    for query in ["", "?limit=400", "?labelSelector=all%3Dyes", "?resourceVersion=1"] {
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
    // Later pages come from the store, and each is larger than what it holds.
    for query in ["?limit=140", "?limit=140&labelSelector=all", "?limit=20"] {
        var (items, token): ([JSON], String?) = ([], "")
        while let next = token {
            let page = await cluster.ask(
                "GET", "\(TestCluster.configMaps)\(query)&continue=\(next)"
            ).json
            items += page["items"]?.elements ?? []
            token = page.path("metadata", "continue")?.stringValue
            let left = token == nil || query.hasSuffix("all") ? nil : Int64(300 - items.count)
            #expect(page.path("metadata", "remainingItemCount")?.intValue == left)
        }
        let hasAll = items == created
        #expect(hasAll, "\(query)")
    }
}

@Test func `Lists from the cache equal lists from the store while objects change`() async throws {
    let cluster = try await TestCluster()
    var random = SeededRandom(seed: 48)
    // This loads the kind. An exact version makes a list read the store.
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
                let exact = "?limit=1000&resourceVersion=\(cluster.store.newestRevision ?? 0)"
                let stored = await cluster.ask("GET", path + exact, accept: accept)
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

@Test func `A list of a small namespace does not load the objects of the others`() async throws {
    let cluster = try await TestCluster()
    let counts = [("kube-public", 0), ("kube-system", 17), ("default", 20)]
    for (namespace, count) in counts {
        for number in 0..<count {
            try await cluster.create(
                "/api/v1/namespaces/\(namespace)/secrets",
                ["metadata": ["name": .string("s\(number)")]])
        }
    }
    for (namespace, _) in counts {
        #expect(cluster.server.cache.followedCount(.secret, namespace: nil) == nil)
        let answer = await cluster.ask(
            "GET", "/api/v1/namespaces/\(namespace)/secrets",
            accept: "application/vnd.kubernetes.protobuf")
        #expect(answer.status == 200)
    }
    #expect(cluster.server.cache.followedCount(.secret, namespace: nil) == 37)
}

@Test(arguments: [0, 3, 60])
func `Later pages show the first page's revision while the cache moves on`(changes: Int)
    async throws
{
    let cluster = try await TestCluster()
    let path = TestCluster.configMaps
    var random = SeededRandom(seed: UInt64(changes))
    for number in 100..<220 { try await cluster.create(path, TestCluster.configMap("c\(number)")) }
    let first = await cluster.ask("GET", path + "?limit=10").json
    let token = try #require(first.path("metadata", "continue")?.stringValue)
    let page = "\(path)?limit=200&continue=\(token)"
    let forms = ["application/json", "application/vnd.kubernetes.protobuf"]
    var stored: [Bytes] = []
    for form in forms { stored.append(await cluster.ask("GET", page, accept: form).body) }
    try #require(JSON.parse(stored[0])["items"]?.elements.count == 110)
    try #require(cluster.server.cache.followedCount(.configMap, namespace: nil) == nil)
    for step in 0..<changes {
        let name = "c\(110 + random.below(110))"
        _ = await cluster.ask("DELETE", "\(path)/\(name)")
        let next = step % 2 == 0 ? name : "\(name)-\(step)"
        try await cluster.create(path, TestCluster.configMap(next, ["new": "yes"]))
    }
    // This loads the kind.
    _ = await cluster.ask("GET", path + "?labelSelector=a")
    for (form, expected) in zip(forms, stored) {
        let isSame = await cluster.ask("GET", page, accept: form).body == expected
        #expect(isSame, "\(form)")
    }
}
