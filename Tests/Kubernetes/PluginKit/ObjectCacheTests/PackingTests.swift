import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Store
import TestSupport
import Testing

@Suite struct PackingTests {
    private static let scalars: [JSON] = [
        .null, true, false, 1, 12, 123, -1, 1.5, "", "a", "a]", "é\"\\\n<,}", "some longer text",
        [], [:], [1], [[]], ["a": 1],
    ]

    private func tree(_ random: inout SeededRandom, depth: Int) -> JSON {
        let choice = depth == 0 ? 0 : random.next() % 4
        if choice == 0 { return Self.scalars[Int(random.next() % UInt64(Self.scalars.count))] }
        let children = (0..<random.next() % 5).map { _ in tree(&random, depth: depth - 1) }
        if choice == 1 { return .array(children) }
        var json: JSON = [:]
        for child in children { json["key\(random.next() % 12)"] = child }
        return json
    }

    private func varied(_ json: JSON, _ random: inout SeededRandom) -> JSON {
        if random.next() % 12 == 0 { return tree(&random, depth: Int(random.next() % 2)) }
        if let array = json.arrayValue {
            return .array(
                array.dropLast(random.next() % 9 == 0 ? 1 : 0).map { varied($0, &random) })
        }
        var result = json
        for member in json.objectValue?.members ?? [] {
            result[member.key] = random.next() % 30 == 0 ? nil : varied(member.value, &random)
        }
        return result
    }

    private func pod(_ number: Int, status: JSON) -> Object {
        let metadata: JSON = [
            "name": .string("p\(number)"), "namespace": "n", "uid": .string("u\(number)"),
            "labels": ["app": .string("a\(number % 3)")],
            "ownerReferences": [["uid": .string("o\(number % 2)"), "controller": true]],
        ]
        let spec: JSON = [
            "hostname": .string(String(repeating: "x", count: 1000)),
            "nodeName": .string("n\(number)"),
        ]
        return Object(
            kind: .pod, json: ["metadata": metadata, "spec": spec, "status": status], revision: 7)
    }

    private func pack(_ key: Bytes, _ value: Bytes, _ packer: inout ObjectPacker) -> CachedObject {
        let stored = KeyValue(
            key: key, value: value, createRevision: 2, modRevision: 7, version: 3, lease: 4)
        let cached = CachedObject(stored, kind: .pod, nameOnly: false, previous: nil, &packer)
        #expect(cached.keyValue == stored)
        return cached
    }

    @Test(arguments: 0..<10) func deltasEqualThePlainValues(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        var packer = ObjectPacker(threshold: 0)
        let status = JSON.array((0..<4).map { _ in tree(&random, depth: 3) })
        var deltas = 0
        for number in 0..<150 {
            let plain = pod(number, status: varied(status, &random))
            let cached = pack(plain.key, plain.encodeStored(), &packer)
            #expect(cached.object == plain)
            #expect(cached.transientObject?.encodeStored() == plain.encodeStored())
            #expect(cached.uid == plain.uid && cached.nodeName == "n\(number)")
            #expect(cached.labels == plain.metadata["labels"])
            #expect(cached.controllerUID == plain.controllerOwner?.uid)
            if cached.heldBytes < cached.valueBytes / 3 { deltas += 1 }
        }
        #expect(deltas > 50)
    }

    @Test(arguments: 0..<10) func skippingManagedFieldsChangesNothingElse(seed: Int) throws {
        var random = SeededRandom(seed: UInt64(seed))
        var packer = ObjectPacker(threshold: 0)
        let shape = JSON.array((0..<3).map { _ in tree(&random, depth: 2) })
        var deltas = 0
        for number in 0..<150 {
            var plain = pod(number, status: varied(shape, &random))
            if random.below(8) > 0 { plain.metadata["managedFields"] = varied(shape, &random) }
            plain.metadata["generation"] = .integer(Int64(number))
            let value = plain.encodeStored()
            let cached = pack(plain.key, value, &packer)
            plain.metadata["managedFields"] = nil
            #expect(cached.unmanagedObject == plain)
            #expect(try StoredValue(value).decodeUnmanaged() == plain.json)
            if cached.heldBytes < cached.valueBytes { deltas += 1 }
        }
        #expect(deltas > 30)
    }

    /// Long values are compared 32 bytes at a time.
    @Test func aDeltaKeepsASingleChangedByteWhereverItIs() {
        var random = SeededRandom(seed: 5)
        var packer = ObjectPacker(threshold: 0)
        let text = (0..<300).map { _ in UInt8(ascii: "a") + UInt8(random.below(26)) }
        for position in text.indices {
            var changed = text
            changed[position] = UInt8(ascii: "0")
            let plain = pod(
                0, status: ["message": .string(String(decoding: changed, as: UTF8.self))])
            let cached = pack(plain.key, plain.encodeStored(), &packer)
            #expect(cached.object == plain)
            #expect(position == 0 || cached.heldBytes < cached.valueBytes)
        }
    }

    @Test func valuesThatBeginAlikeShareTheirBeginning() {
        var random = SeededRandom(seed: 1)
        var packer = ObjectPacker(threshold: 0)
        let sizes = [0, 1, 252, 253, 254, 255, 256, 257, 400]
        for number in 0..<300 {
            let (same, other) = (sizes[random.below(sizes.count)], sizes[random.below(sizes.count)])
            let text = String(repeating: "a", count: number == 0 ? 300 : same)
            let plain = pod(
                number, status: ["t": .string(text + String(repeating: "b", count: other))])
            let cached = pack(plain.key, plain.encodeStored(), &packer)
            #expect(cached.object == plain)
            if number > 0, same <= 254 { #expect(cached.heldBytes < other + 100) }
        }
    }

    /// An etcd client can store any text behind a valid header.
    @Test func irregularTextDecodesAsWithoutATemplate() throws {
        var random = SeededRandom(seed: 1)
        let plain = pod(1, status: ["a": [1, 22, ["a": "x", "b": []]], "b": ["a": "y"], "c": 3])
        let alphabet = Bytes("{}[],:\"\\ \n1ab".utf8)
        for _ in 0..<300 {
            var packer = ObjectPacker(threshold: 0)
            var value = plain.encodeStored()
            for step in 0..<4 {
                if step > 0 || random.next() % 2 == 0 {
                    let place = value.count - 1 - Int(random.next() % 50)
                    let byte = alphabet[Int(random.next() % UInt64(alphabet.count))]
                    value.replaceSubrange(place..<place + Int(random.next() % 2), with: [byte])
                }
                let sum = CRC32C.checksum(value[16...], continuing: CRC32C.checksum(value[..<12]))
                for index in 0..<4 {
                    value[12 + index] = UInt8(truncatingIfNeeded: sum >> (8 * index))
                }
                let stored = try StoredValue(value)
                #expect(pack(plain.key, value, &packer).object?.json == (try? stored.decode()))
            }
        }
    }

    @Test func aPassOverAllObjectsKeepsFewDecoded() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let pods = (100..<300).map { pod($0, status: [:]) }
        _ = try await store.commit(
            CommitRequest(
                mutations: pods.map { .put(key: $0.key, value: $0.encodeStored(), lease: 0) }))
        var limits = ObjectCache.Limits()
        limits.sweepBytes = 10_000
        let cache = ObjectCache(store: store, limits: limits)
        let objects = try await cache.list(ObjectSelector(.pod), .current).objects
        for _ in 0..<2 {
            #expect(objects.compactMap { $0.object?.json } == pods.map(\.json))
            #expect((1...22).contains(cache.decodedCount))
        }
    }
}
