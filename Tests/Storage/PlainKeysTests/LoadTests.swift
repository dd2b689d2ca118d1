import Basics
import Documents
import PlainKeys
import Store
import TestSupport
import Testing

struct LoadTests {
    private func line(_ key: Bytes, _ value: Bytes, lease: Int64 = 0) -> Bytes {
        let keyValue = KeyValue(
            key: key, value: value, createRevision: 2, modRevision: 3, version: 2, lease: lease)
        return KeyRecord.json(keyValue, withValue: true).bytes()
    }

    private func load(_ lines: [Bytes], with loader: inout KeyLoader) async -> KeyLoader.Failure? {
        do throws(KeyLoader.Failure) {
            for (index, text) in lines.enumerated() { try await loader.add(text, line: index + 1) }
            try await loader.flush()
            return nil
        } catch {
            return error
        }
    }

    @Test func aRecordKeepsEveryByteAndItsLease() throws {
        let text: Bytes = line([0, 0xff, 0x0a], Bytes(0...255), lease: .max)
        let record = try KeyRecord(line: text)
        #expect(record.key == [0, 0xff, 0x0a] && record.value == Bytes(0...255))
        #expect(record.lease == .max && KeyRecord.begins(text))
    }

    @Test(arguments: [
        (#"{"key":"YQ==","val"#, "not a JSON object"), (#"{"key":"YQ=="}"#, #"no "value""#),
        (#"{"key":"a!","value":""}"#, "not base64"), (#"{"key":"YQ==","hidden":true}"#, "hidden"),
        (#"{"key": "YQ==", "value": "", "Lease": 5}"#, "unknown field"),
        (#"{"key":"YQ==","value":"","lease":"5"}"#, "not an integer"),
    ])
    func aMalformedRecordSaysWhy(text: String, reason: String) {
        #expect(KeyRecord.begins(bytes(text)))
        let error = #expect(throws: KeyRecord.Malformed.self) { try KeyRecord(line: bytes(text)) }
        #expect(error?.reason.contains(reason) == true)
    }

    @Test(arguments: ["a b", "{user}:1 b", #"{"a":1} b"#, #"a {"key":"YQ=="}"#, "big", ""])
    func aPlainLineIsNoRecord(text: String) { #expect(!KeyRecord.begins(bytes(text))) }

    @Test(arguments: [true, false])
    func theLastLineOfAKeyWins(usesCommits: Bool) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var loader = KeyLoader(
            writer: store.writer(usesCommits: usesCommits, writes: 4), lease: nil)
        let lines: [Bytes] = (0..<20).map { (number: UInt8) in line([1 + number % 3], [number]) }
        #expect(await load(lines + [[]], with: &loader) == nil)
        #expect(try await store.contents().mapValues(\.value) == [[1]: [18], [2]: [19], [3]: [17]])
    }

    @Test(arguments: [true, false])
    func itStopsAtTheLineThatIsMalformedOrRefused(isMalformed: Bool) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var loader = KeyLoader(writer: store.writer(usesCommits: true, writes: 8), lease: nil)
        var lines: [Bytes] = (1...20).map { (number: UInt8) in line([number], []) }
        lines[12] = isMalformed ? bytes("{") : line([], [])
        let failure: KeyLoader.Failure? = await load(lines, with: &loader)
        #expect(failure?.line == 13 && failure?.uncertainThrough == nil)
        #expect(isMalformed || failure?.cause == .refused(.emptyKey))
        #expect(loader.loaded == 12)
        #expect(try await Set(store.contents().keys) == Set((1...12).map { (key: UInt8) in [key] }))
    }

    @Test func aKeyWhoseLeaseIsGoneIsLeftOutUnlessAnotherIsGiven() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        _ = try await store.leaseGrant(id: 7, ttlSeconds: 600)
        let writer: BatchWriter = store.writer(usesCommits: true, writes: 8)
        let lines: [Bytes] = [line([1], [], lease: 7), line([2], [], lease: 8)]
        var loader = KeyLoader(writer: writer, lease: nil)
        #expect(await load(lines, with: &loader) == nil)
        #expect(loader.leftOut == 1 && loader.firstLeftOutLine == 2)
        #expect(try await store.contents().mapValues(\.lease) == [[1]: 7])
        loader = KeyLoader(writer: writer, lease: 0)
        #expect(await load(lines, with: &loader) == nil)
        #expect(try await store.contents().mapValues(\.lease) == [[1]: 0, [2]: 0])
    }
}
