import APIServer
import Basics
import Documents
import Kinds
import Objects
import Store
import TestSupport
import Testing

private let protobuf: String = "application/vnd.kubernetes.protobuf"
private let secrets: String = "/api/v1/namespaces/default/secrets"

private func base64(count: Int, _ random: inout SeededRandom) -> String {
    var bytes: Bytes = (0..<1009).map { _ in UInt8(random.below(256)) }
    while bytes.count < count { bytes += bytes }
    return Base64.encode(bytes.prefix(count))
}

private func secret(_ name: String, _ data: JSON) -> JSON {
    [
        "kind": "Secret", "apiVersion": "v1",
        "metadata": ["name": .string(name), "namespace": "default", "labels": ["all": "yes"]],
        "data": data,
    ]
}

extension TestCluster {
    /// Stores a Secret as a client of the store could, without validation.
    fileprivate func put(_ name: String, _ data: JSON) async throws {
        let key: Bytes = ResourceKind.secret.key(namespace: "default", name: name)
        let value: Bytes = StoredValue.encode(secret(name, data))
        let put: CommitRequest.Mutation = .put(key: key, value: value, lease: 0)
        _ = try await store.commit(CommitRequest(mutations: [put]))
    }

    /// Compares a protobuf list with what its document gives, when it is new and once it is cached.
    fileprivate func checkList(_ query: String) async throws {
        let expected: Bytes? = ProtobufEncoder(await ask("GET", secrets + query).json)?.bytes
        for _ in 0..<2 {
            let isSame: Bool = await ask("GET", secrets + query, accept: protobuf).body == expected
            try #require(isSame, "\(query)")
        }
    }
}

@Test(arguments: [1000, 1 << 25])
func `Large Secrets are the same from outlines, buffers and documents`(cacheBytes: Int) async throws
{
    let cache = RepresentationCache(bytesMax: cacheBytes)
    let cluster = try await TestCluster(representations: cache)
    var random = SeededRandom(seed: 113)
    for number in 10..<34 {
        let long: String = base64(count: 40_000 + random.below(200_000), &random)
        let odd: [String] = ["\n", "=", "!", "AAAA", "", "", "", ""]
        let other: String = base64(count: random.below(20_000), &random)
        try await cluster.put(
            "s\(number)", ["a": .string(long + odd[number % 8]), "b": .string(other)])
    }
    // The first list reads the store, and the second loads the kind.
    for query in ["?limit=99", "?labelSelector=all"] { try await cluster.checkList(query) }
    #expect(cache.byteCount < 2 << 20)
    // A get leaves buffers, which later gets, lists and watches use.
    var events: Bytes = []
    for number in 10..<34 {
        let path: String = "\(secrets)/s\(number)"
        let expected = try #require(ProtobufEncoder(await cluster.ask("GET", path).json))
        expected.appendEvent("ADDED", to: &events)
        for _ in 0..<2 * (number % 2) {
            let isSame: Bool =
                await cluster.ask("GET", path, accept: protobuf).body == expected.bytes
            try #require(isSame, "\(path)")
        }
    }
    for query in ["?limit=99", "?labelSelector=all"] { try await cluster.checkList(query) }
    let watch = await cluster.ask("GET", secrets + "?watch=1&timeoutSeconds=1", accept: protobuf)
    let hasEvents: Bool = watch.body == events
    #expect(hasEvents)
    #expect(cache.byteCount <= cacheBytes)
}

@Test func `Writes and events of large Secrets are the same from outlines and documents`()
    async throws
{
    let cluster = try await TestCluster()
    var random = SeededRandom(seed: 129)
    let watch: String = "\(secrets)?watch=1&resourceVersion=\(cluster.store.revision)"
    for number in 0..<8 {
        // Some messages end just beside the end of a buffer.
        let size: Int =
            number < 4 ? (128 << 10) - random.below(600) : 50_000 + random.below(200_000)
        let body: JSON = secret("s\(number)", ["k": .string(base64(count: size, &random))])
        let written = await cluster.ask("POST", secrets, body, accept: protobuf)
        let path: String = "\(secrets)/s\(number)"
        let isSame: Bool =
            written.body == ProtobufEncoder(await cluster.ask("GET", path).json)?.bytes
        #expect(isSame, "\(size)")
        _ = await cluster.ask("DELETE", path)
    }
    let documents: TestStream = cluster.begin("GET", watch)
    var expected: Bytes = []
    for event in await documents.events(16) {
        let encoder = try #require(event["object"].flatMap { ProtobufEncoder($0) })
        encoder.appendEvent(event["type"]?.stringValue ?? "", to: &expected)
    }
    documents.stop()
    let events = await cluster.ask("GET", watch + "&timeoutSeconds=1", accept: protobuf)
    let isSame: Bool = events.body == expected
    #expect(isSame)
}

@Test func `A piece of a list may end at any byte of an item`() async throws {
    let cluster = try await TestCluster()
    var random = SeededRandom(seed: 113)
    try await cluster.put("b", ["k": .string(base64(count: 300_000, &random))])
    try await cluster.put("a", ["k": .string(base64(count: 200_000, &random))])
    let list: Bytes = await cluster.ask("GET", secrets, accept: protobuf).body
    // The name of the second item, after the four bytes before the item and two of its metadata.
    let name: Range<Int> = try #require(list[200_000...].firstRange(of: [0x0a, 1, 0x62, 0x1a]))
    let fitting: Int = 200_000 + (256 << 10) - (name.lowerBound - 6)
    for count in fitting - 8...fitting + 4 {
        try await cluster.put("a", ["k": .string(base64(count: count, &random))])
        try await cluster.checkList("")
    }
}
