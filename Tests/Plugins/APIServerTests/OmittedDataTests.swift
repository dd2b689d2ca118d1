import APIServer
import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Store
import TestSupport
import Testing

private let protobuf: String = "application/vnd.kubernetes.protobuf"
private let partial: String = ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
private let table: String = "application/json;as=Table;g=meta.k8s.io;v=v1"
private let forms: [(accept: String, query: String)] = [
    (protobuf, ""), ("application/json", ""), ("application/yaml", ""), (protobuf + partial, ""),
    ("application/json" + partial, ""), (table, ""), (table, "&includeObject=Object"),
]

/// Two servers of one store. The cache of `plain` holds whole values, and that of `lean` does not.
private struct Servers {
    let kind: ResourceKind
    let lean: TestCluster
    let plain: TestCluster
    var random: SeededRandom

    var path: String { "/api/v1/namespaces/default/\(kind.plural)" }

    init(_ kind: ResourceKind, seed: UInt64) async throws {
        self.kind = kind
        random = SeededRandom(seed: seed)
        lean = try await TestCluster()
        plain = try await TestCluster(beside: lean)
        _ = try await plain.server.cache.list(ObjectSelector(kind))
    }

    func key(_ number: Int) -> Bytes { kind.key(namespace: "default", name: "o\(number)") }

    /// Also makes objects that only a client of the store could.
    mutating func put(_ number: Int, isLarge: Bool = true, isOn: Bool = true)
        -> CommitRequest.Mutation
    {
        let word: String = Base64.encode((0..<57).map { _ in UInt8(random.below(256)) })
        let odd: [String] = ["", "", "", "", "AA==", "\n", "!", "\"<"]
        let long: String =
            String(repeating: word, count: isLarge ? 900 + random.below(900) : 3)
            + odd[random.below(odd.count)]
        let metadata: JSON = [
            "name": .string("o\(number)"), "namespace": "default",
            "labels": isOn ? ["on": "yes"] : [:],
        ]
        var json: JSON = ["kind": .string(kind.kind), "apiVersion": "v1"]
        if random.chance(3, in: 4) { json["metadata"] = metadata }
        let field: String = kind == .configMap && random.chance(1, in: 2) ? "binaryData" : "data"
        json[field] = ["a": .string(word), "b": .string(long)]
        json["metadata"] = metadata
        if kind == .secret { json["type"] = .string("type\(random.below(2))") }
        return .put(key: key(number), value: StoredValue.encode(json), lease: 0)
    }

    func commit(_ mutations: [CommitRequest.Mutation]) async throws {
        _ = try await lean.store.commit(CommitRequest(mutations: mutations))
    }

    /// The objects of which the cache of `lean` omits the data.
    func omitted() async throws -> [CachedObject] {
        try await lean.server.cache.list(ObjectSelector(kind), .current, needsData: false).objects
            .filter(\.omitsData)
    }

    func compare(_ query: String, accept: String) async throws {
        // A continue token has the second in which it was issued.
        func body(_ cluster: TestCluster) async throws -> Bytes {
            let answer = await cluster.ask("GET", "\(path)?\(query)", accept: accept)
            try #require(answer.status == 200, "\(query) \(accept)")
            guard let token = answer.body.prefix(200).firstRange(of: Bytes("eyJ2Ijoi".utf8)) else {
                return answer.body
            }
            let rest = answer.body[token.upperBound...].drop {
                $0 >= 0x30 && $0 != 0x3a || $0 == UInt8(ascii: "-")
            }
            return Bytes(answer.body[..<token.lowerBound] + rest)
        }
        let isSame: Bool = try await body(lean) == body(plain)
        #expect(isSame, "\(query) \(accept)")
    }
}

@Suite(.timeLimit(.minutes(5))) struct OmittedDataTests {
    @Test(arguments: [ResourceKind.secret, .configMap], [UInt64(1), 2])
    func `Lists are the same without the data in the cache`(kind: ResourceKind, seed: UInt64)
        async throws
    {
        var servers = try await Servers(kind, seed: seed)
        let field: String = kind == .secret ? "type%3Dtype1" : "metadata.name!%3Do1"
        // The kind is loaded after the first round, and follows the second.
        for _ in 0..<2 {
            for number in 0..<8 where number == 0 || servers.random.chance(3, in: 4) {
                let isLarge: Bool = number == 0 || servers.random.chance(3, in: 4)
                let isOn: Bool = servers.random.chance(2, in: 3)
                try await servers.commit([servers.put(number, isLarge: isLarge, isOn: isOn)])
            }
            let omitted: [CachedObject] = try await servers.omitted()
            #expect(!omitted.isEmpty && omitted.allSatisfy { $0.heldBytes < 1000 })
            let first = await servers.plain.ask("GET", servers.path + "?limit=1").json
            let token: String = try #require(first.path("metadata", "continue")?.stringValue)
            let version: String = "resourceVersion=\(servers.lean.store.revision)"
            for query in [
                "", "labelSelector=on", "fieldSelector=" + field, "limit=3", "resourceVersion=0",
                "labelSelector=on&limit=2", "limit=5&continue=" + token, version,
                version + "&resourceVersionMatch=Exact",
            ] {
                for form in forms where form.accept != "application/yaml" || query == "limit=3" {
                    try await servers.compare(query + form.query, accept: form.accept)
                }
            }
            #expect(try await servers.omitted() == omitted)
        }
    }

    @Test func `A list shows its revision although its objects are deleted meanwhile`() async throws
    {
        for form in forms where form.accept != "application/yaml" {
            var servers = try await Servers(.secret, seed: 3)
            try await servers.commit((0..<12).map { servers.put($0) })
            #expect(try await servers.omitted().count == 12)
            let target: String = servers.path + "?labelSelector=on" + form.query
            let listed = await servers.plain.ask("GET", target, accept: form.accept)
            // This sends all but the start of its list after the last deletion.
            let deleted = await servers.lean.ask("DELETE", target, accept: form.accept)
            let isSame: Bool = deleted.body == listed.body
            #expect(isSame, "\(form)")
            #expect(try await servers.omitted().isEmpty)
        }
    }

    @Test(arguments: [UInt64(4), 5]) func `Watches are the same too`(seed: UInt64) async throws {
        var servers = try await Servers(.secret, seed: seed)
        try await servers.commit((0..<4).map { servers.put($0) })
        let pairs: [[TestStream]] = ["application/json", "application/json" + partial].map { form in
            [servers.lean, servers.plain].map {
                $0.begin("GET", servers.path + "?watch=1&labelSelector=on", accept: form)
            }
        }
        let binary: [TestStream] = [servers.lean, servers.plain].map {
            $0.begin("GET", servers.path + "?watch=1&labelSelector=on", accept: protobuf)
        }
        var (count, selected): (Int, Set<Int>) = (4, [0, 1, 2, 3])
        for step in 0..<8 {
            for watch in pairs.joined() { _ = await watch.events(count) }
            for watch in binary { _ = await watch.frames(count) }
            // A reader of whole objects makes the cache list again, under the watches.
            if step == 6 {
                #expect(try await !servers.omitted().isEmpty)
                _ = try await servers.lean.server.cache.list(ObjectSelector(.secret))
            }
            // The second change of a commit has no revision just before it.
            let first: Int = servers.random.below(3)
            try await servers.commit(
                [first, first + 1].map { number in
                    count += 1
                    if selected.insert(number).inserted || servers.random.chance(1, in: 3) {
                        return servers.put(number)
                    }
                    selected.remove(number)
                    return servers.random.chance(1, in: 2)
                        ? .delete(key: servers.key(number)) : servers.put(number, isOn: false)
                })
        }
        for pair in pairs {
            let (events, expected) = await (pair[0].events(count), pair[1].events(count))
            let isSame: Bool = events == expected
            #expect(isSame && events.contains { $0["type"] == "DELETED" })
            for watch in pair { watch.stop() }
        }
        let (frames, expected) = await (binary[0].frames(count), binary[1].frames(count))
        let isSame: Bool = frames == expected
        #expect(isSame && frames.count == count)
        for watch in binary { watch.stop() }
    }

    @Test func `Readers share a value only while one holds it`() async throws {
        var servers = try await Servers(.secret, seed: 7)
        try await servers.commit([servers.put(0)])
        let object: CachedObject = try #require(try await servers.omitted().first)
        var first: WholeValue? = try await object.wholeValue { [1] }
        #expect(try await object.wholeValue { [2] } === first)
        first = nil
        #expect(try await object.wholeValue { [3] }.bytes == [3])
    }

    @Test(arguments: ["object", "peek", "list", "index", "cursor", "watch", "subscription"])
    func `Other readers of the cache get whole objects`(reader: String) async throws {
        var servers = try await Servers(.secret, seed: 6)
        try await servers.commit([servers.put(0), servers.put(1, isLarge: false)])
        let (cache, selector) = (servers.lean.server.cache, ObjectSelector(.secret, name: "o0"))
        // A small object is no reason to hold the large ones.
        #expect(try await cache.object(.secret, namespace: "default", name: "o1", .current) != nil)
        #expect(cache.peek(.secret, namespace: "default", name: "o1") != nil)
        #expect(try await servers.omitted().count == 1)
        let expected = try await servers.plain.server.cache.list(selector, .current).objects
        var found: CachedObject?
        switch reader {
        case "object": found = try await cache.object(.secret, namespace: "default", name: "o0")
        case "peek":
            found = cache.peek(.secret, namespace: "default", name: "o0")
            try await cache.synchronize([.secret])
            found = found ?? cache.peek(.secret, namespace: "default", name: "o0")
        case "list": found = try await cache.list(selector).objects.first
        case "index":
            found = try await cache.list(.secret, index: .namespace, key: "default").objects.first
        case "cursor":
            var cursor = ChangeCursor(kinds: [.secret])
            let early: [ChangeCursor.Change]? = cursor.advance(in: cache)
            try await cache.synchronize([.secret])
            found = (early ?? cursor.advance(in: cache))?.first?.new
        case "watch":
            let watch: CacheWatch = cache.watch(selector, after: servers.lean.store.revision)
            watch.requestProgress()
            _ = try await watch.next()
            try await servers.commit([.delete(key: servers.key(0))])
            found = try await watch.next().events.first?.old
        default:
            let subscription = CacheSubscription(cache, kinds: [.secret])
            try await cache.synchronize([.secret])
            guard case .snapshot(let all, _)? = subscription.take().first else { break }
            found = all[.secret]?.first { $0.name == "o0" }
        }
        let isWhole: Bool = found?.keyValue == expected.first?.keyValue
        #expect(isWhole && found != nil)
    }
}
