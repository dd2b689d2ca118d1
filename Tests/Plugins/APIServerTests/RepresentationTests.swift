import APIServer
import Basics
import Documents
import Kinds
import Objects
import Store
import TestSupport
import Testing

private let (protobuf, merge) = (
    "application/vnd.kubernetes.protobuf", "application/merge-patch+json"
)
private let asTable = "application/json;as=Table;g=meta.k8s.io;v=v1"
private let asMetadata = ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"

private func key(_ number: Int, scope: String = "pods", checksum: UInt32 = 0)
    -> RepresentationCache.Key
{
    RepresentationCache.Key(
        .protobuf, storeKey: [], revision: Int64(number), shownRevision: 0, checksum: checksum,
        scope: scope)
}

/// A cache with room for ten of these.
private let entry = Bytes(repeating: 1, count: 100_000)
private func smallCache() -> RepresentationCache {
    RepresentationCache(bytesMax: entry.capacity * 21 / 2)
}

@Test func `The cache keeps what was used last, until it is idle`() throws {
    let cache = smallCache()
    var (random, recent) = (SeededRandom(seed: 73), [Int]())
    for _ in 0..<2000 {
        let number = random.below(20)
        try #require((cache.find(key(number)) != nil) == recent.contains(number))
        cache.keep(entry, for: key(number), isListed: false)
        recent = [number] + recent.filter { $0 != number }.prefix(9)
    }
    #expect(cache.find(key(recent[0], checksum: 1)) == nil)
    #expect(cache.sweep() && cache.find(key(recent[5])) != nil)
    #expect(cache.sweep() && cache.find(key(recent[0])) == nil)
    #expect(!cache.sweep() && cache.byteCount == 0)
}

@Test func `A conversion expires although it is in use`() {
    let cache = smallCache()
    let key = RepresentationCache.Key(
        .converted, storeKey: [1], revision: 1, shownRevision: 1, checksum: 1, scope: "v2")
    cache.keep([1], for: key, isListed: true)
    for _ in 0..<8 { #expect(cache.sweep() && cache.find(key) == [1]) }
    #expect(!cache.sweep() && cache.find(key) == nil)
}

@Test func `A list that is larger than the cache finds its beginning there`() {
    let cache = smallCache()
    let hits = ["pods", "pods", "secrets", "secrets"].map { scope in
        (0..<25).count { number in
            defer { cache.keep(entry, for: key(number, scope: scope), isListed: true) }
            return cache.find(key(number, scope: scope)) != nil
        }
    }
    #expect(hits == [0, 10, 0, 10])
}

extension TestCluster {
    fileprivate func decoded(_ kind: ResourceKind) async throws -> [JSON] {
        try await store.range(RangeRequest(kind.prefix(namespace: "default"))).keyValues.map {
            try Object.decode($0, as: kind).wireJSON
        }
    }

    /// Compares every form of a list with what whole documents give.
    fileprivate func check(_ path: String, _ kind: ResourceKind, shows objects: [JSON]) async throws
    {
        let list = await ask("GET", path).json
        var items = objects
        for index in items.indices where kind.custom == nil {
            (items[index]["kind"], items[index]["apiVersion"]) = (nil, nil)
        }
        try #require(list["items"] == .array(items), "\(path)")
        if objects.count < 12 {
            #expect(try await YAML.parse(ask("GET", path, accept: "application/yaml").body) == list)
        }
        if kind.custom == nil {
            #expect(await ask("GET", path, accept: protobuf).body == ProtobufEncoder(list)?.bytes)
        }
        let partial = await ask("GET", path, accept: "application/json" + asMetadata).json
        #expect(partial["items"]?.elements.map { $0["metadata"] } == objects.map { $0["metadata"] })
        #expect(
            await ask("GET", path, accept: protobuf + asMetadata).body
                == ProtobufEncoder(partial)?.bytes)
        let before = WallTime.now().seconds
        let rows = await ask("GET", path, accept: asTable).json["rows"]?.elements ?? []
        let times = (before...WallTime.now().seconds).map { WallTime(microseconds: $0 * 1_000_000) }
        #expect(rows.compactMap { $0["object"] } == partial["items"]?.elements)
        for (row, object) in zip(rows, objects) {
            #expect(
                times.contains { kind.rules.table.cells(object, now: $0) == row["cells"]?.elements }
            )
        }
        let watch = begin("GET", path + "&watch=1")
        #expect(await watch.events(objects.count).compactMap { $0["object"] } == objects)
        watch.stop()
    }
}

@Test(arguments: [ResourceKind.pod, .secret], [20_000, 1 << 24])
func `Every form shows every change`(kind: ResourceKind, cacheBytes: Int) async throws {
    let cache = RepresentationCache(bytesMax: cacheBytes)
    let cluster = try await TestCluster(representations: cache)
    let path = "/api/v1/namespaces/default/" + kind.plural
    var random = SeededRandom(seed: UInt64(cacheBytes))
    let selectors =
        kind == .pod
        ? [
            "status.phase=Running", "status.phase!=Pending,spec.restartPolicy=Always",
            "status.phase=Unknown",
        ]
        : ["type=a", "type!=a,metadata.name!=n1"]
    for changes in [0, 60, 1, 30] {
        for _ in 0..<changes {
            let name = "n\(random.below(24))"
            var json = TestCluster.pod(name)
            if kind == .secret {
                (json["spec"], json["type"]) = (nil, random.chance(1, in: 2) ? "a" : "b")
                json["stringData"] = ["k": .string("\(random.next())")]
            }
            if random.chance(1, in: 3) { _ = await cluster.ask("DELETE", "\(path)/\(name)") }
            if await cluster.ask("POST", path, json).status == 201 { continue }
            let patch: JSON =
                kind == .pod
                ? ["status": ["phase": random.chance(1, in: 3) ? "Unknown" : "Running"]]
                : ["stringData": ["k\(random.below(3))": .string("\(random.next())")]]
            let target = "\(path)/\(name)" + (kind == .pod ? "/status" : "")
            try #require(await cluster.ask("PATCH", target, patch, type: merge).status == 200)
        }
        let objects = try await cluster.decoded(kind)
        for text in [""] + selectors {
            let selector = try FieldSelector(parsing: text).checked(for: kind)
            try await cluster.check(
                path + "?fieldSelector=" + text, kind, shows: objects.filter(selector.matches))
        }
        for object in objects {
            let target = path + "/" + Object(kind: kind, json: object).name
            #expect(
                await cluster.ask("GET", target, accept: protobuf).body
                    == ProtobufEncoder(object)?.bytes)
        }
        #expect(cache.byteCount <= cacheBytes && (cache.byteCount > 0 || objects.isEmpty))
    }
}

@Test func `The age in a cached row moves on`() async throws {
    let cluster = try await TestCluster()
    try await cluster.create(TestCluster.pods, TestCluster.pod("p"))
    for second in 0..<2 {
        try await Task.sleep(for: .seconds(second))
        try await cluster.check(TestCluster.pods + "?limit=9", .pod, shows: cluster.decoded(.pod))
    }
}

@Test func `A large write leaves its protobuf for reads, unless it is a dry run`() async throws {
    let cache = RepresentationCache()
    let cluster = try await TestCluster(representations: cache)
    let path = TestCluster.configMaps
    try await cluster.create(path, TestCluster.configMap("m"))
    let large = TestCluster.configMap(
        "m", [:], ["a": .string(String(repeating: "x", count: 40_000))])
    for query in ["?dryRun=All", ""] {
        #expect(
            await cluster.ask("PUT", path + "/m" + query, large, accept: protobuf).status == 200)
        #expect((cache.byteCount > 40_000) == query.isEmpty)
        try await cluster.check(path + "?limit=9", .configMap, shows: cluster.decoded(.configMap))
    }
}

@Test func `Every form shows large objects, from the store and from the caches`() async throws {
    let cluster = try await TestCluster()
    let path = TestCluster.configMaps
    var random = SeededRandom(seed: 97)
    for number in 0..<48 {
        func text(_ most: Int) -> JSON {
            .string(String(repeating: "x", count: random.below(most)))
        }
        var data: JSON = [:]
        for key in 0..<random.below(4) { data["k\(key)"] = text(60_000) }
        var json = TestCluster.configMap("m\(number)", ["all": "yes"], data)
        json.set(["note": text(160_000)], at: "metadata", "annotations")
        try await cluster.create(path, json)
    }
    let objects = try await cluster.decoded(.configMap)
    for query in ["?limit=99", "?labelSelector=all"] {
        try await cluster.check(path + query, .configMap, shows: objects)
    }
}
