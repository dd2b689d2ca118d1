import Basics
import Bolt
import Documents
import EtcdAPI
import EtcdMessages
import Host
import Keyspace
import Store
import TestSupport
import Testing

/// The directory of member 1 of cluster 9. Entries 1 to 3 add the members 1 to 3, and entry 4 puts
/// the key `k`, which the database has.
private struct StoppedEtcd {
    let folder = TemporaryDirectory()
    var applied: UInt8 = 4
    private(set) var log = ByteWriter()
    private var checksum: UInt32 = 0

    init() {
        record(4, [])
        record(
            1,
            Self.message { message in
                message.write(1, UInt64(1))
                message.write(2, UInt64(9))
            })
        for id in 1...3 as ClosedRange<UInt64> { change(at: id, kind: 0, member: id) }
        request(at: 4, field: 4, PutRequest(key: bytes("k"), value: bytes("v")).protobufBytes)
    }

    static func message(_ body: (inout ProtobufWriter) -> Void) -> Bytes {
        var writer = ProtobufWriter()
        body(&writer)
        return writer.bytes
    }

    private mutating func record(_ kind: UInt64, _ data: Bytes) {
        checksum = CRC32C.checksum(data, continuing: checksum)
        let sum = UInt64(checksum)
        let body = Self.message { message in
            message.write(1, kind)
            message.write(2, sum)
            message.write(3, data)
        }
        let padding = UInt64((8 - body.count % 8) % 8)
        let high: UInt64 = padding == 0 ? 0 : (0x80 | padding) << 56
        log.writeLittleEndian(UInt64(body.count) | high)
        log.write(body + Bytes(repeating: 0, count: Int(padding)))
    }

    private mutating func entry(at index: UInt64, kind: UInt64, _ data: Bytes) {
        record(
            2,
            Self.message { message in
                message.write(1, kind)
                message.write(3, index)
                message.write(4, data)
            })
    }

    /// Only the first members are added with their names.
    mutating func change(at index: UInt64, kind: UInt64, member: UInt64, port: UInt64? = nil) {
        let name = member <= 3 ? "m\(member)" : ""
        let json =
            #"{"id":18446744073709551615,"peerURLs":["http://h:\#(port ?? member)"],"#
            + #""name":"\#(name)"}"#
        entry(
            at: index, kind: 1,
            Self.message { message in
                message.write(2, kind)
                message.write(3, member)
                message.write(4, json)
            })
    }

    mutating func request(
        at index: UInt64, field: Int, _ body: Bytes, user: String = "", authRevision: UInt64 = 99
    ) {
        let header = Self.message { message in
            message.write(2, user)
            message.write(3, authRevision)
        }
        entry(
            at: index, kind: 0,
            Self.message { message in
                message.writeElement(field, body)
                message.writeElement(100, header)
            })
    }

    func read(_ damage: (inout Bytes) -> Void = { _ in }) throws -> EtcdDirectory.Contents {
        let directory = try write(damage)
        return try directory.convert(try directory.survey(), scratch: folder.path + "/scratch")
    }

    func write(_ damage: (inout Bytes) -> Void = { _ in }) throws -> EtcdDirectory {
        let member = folder.path + "/member"
        Files.remove(member)
        for name in ["snap", "wal"] { try Files.makeDirectories("\(member)/\(name)") }
        var content = log.bytes
        damage(&content)
        content += Bytes(repeating: 0, count: 4096)
        try Files.save(member + "/wal/0-0.wal", content, mode: 0o600)
        let writer = try BoltWriter(member + "/snap/db")
        try writer.begin(bucket: bytes("key"))
        let stored = Self.message { message in
            message.write(1, "k")
            for field in [2, 3] { message.write(field, Int64(2)) }
            message.write(4, Int64(1))
            message.write(5, "v")
        }
        let position: Bytes = [0, 0, 0, 0, 0, 0, 0, 2, 0x5f, 0, 0, 0, 0, 0, 0, 0, 0]
        try writer.add(position, stored)
        try writer.begin(bucket: bytes("meta"))
        try writer.add(bytes("consistent_index"), [0, 0, 0, 0, 0, 0, 0, applied])
        try writer.finish()
        return EtcdDirectory(folder.path)
    }
}

@Suite struct EtcdDirectoryTests {
    private let put = PutRequest(key: bytes("late"), value: Bytes(repeating: 7, count: 2_000))

    private func refusal(_ etcd: StoppedEtcd, _ damage: (inout Bytes) -> Void = { _ in }) -> String
    {
        #expect(throws: EtcdDatabaseError.self) { try etcd.read(damage) }?.description ?? ""
    }

    private func numbers(_ values: UInt64...) -> Bytes {
        StoppedEtcd.message { for (index, one) in values.enumerated() { $0.write(index + 1, one) } }
    }

    private func texts(_ values: String...) -> Bytes {
        StoppedEtcd.message { for (index, one) in values.enumerated() { $0.write(index + 1, one) } }
    }

    @Test func `The members follow the log, without the changes that etcd refused`() throws {
        var etcd = StoppedEtcd()
        etcd.change(at: 5, kind: 1, member: 3)
        etcd.change(at: 6, kind: 0, member: 3)
        etcd.change(at: 7, kind: 0, member: 5, port: 2)
        etcd.change(at: 8, kind: 3, member: 4)
        etcd.change(at: 9, kind: 2, member: 2, port: 22)
        let attributes = StoppedEtcd.message { $0.write(2, texts("new", "http://c:1")) }
        etcd.request(at: 10, field: 1301, numbers(4) + attributes)
        let survey = try etcd.write().survey()
        #expect(survey.clusterID == 9 && survey.memberID == 1 && survey.end.index == 10)
        #expect(survey.members.map(\.name) == ["m1", "m2", "new"])
        #expect(survey.members.map(\.isLearner) == [false, false, true])
        #expect(survey.members[1].peerURLs == ["http://h:22"])
        etcd.change(at: 11, kind: 1, member: 1)
        #expect(refusal(etcd).contains("removed"))
    }

    @Test func `Later entries are applied, unless they failed or were overwritten`() throws {
        var etcd = StoppedEtcd()
        let leased = PutRequest(key: [1], value: [], lease: 7).protobufBytes
        etcd.request(at: 5, field: 4, put.protobufBytes)
        etcd.request(at: 5, field: 4, leased)
        #expect(try etcd.read().revision == 2 && !etcd.read().hadLaterWrites)
        etcd.request(at: 6, field: 8, numbers(60, 7))
        #expect(try etcd.read().hadLaterWrites)
        etcd.request(at: 7, field: 4, leased)
        etcd.request(at: 8, field: 9, numbers(7))
        #expect(try etcd.read().revision == 4)
    }

    @Test func `An entry that the database only claims to hold is applied`() throws {
        let deletion = DeleteRangeRequest(.key(bytes("k"))).protobufBytes
        for (field, body) in [(4, put.protobufBytes), (5, deletion)] {
            var etcd = StoppedEtcd()
            etcd.request(at: 5, field: field, body)
            etcd.applied = 5
            #expect(try etcd.read().revision == 3)
        }
    }

    @Test func `Alarms stop the writes that they stopped in etcd`() throws {
        var etcd = StoppedEtcd()
        etcd.request(at: 5, field: 10, numbers(1, 2, 1))
        etcd.request(at: 6, field: 4, put.protobufBytes)
        etcd.request(at: 7, field: 10, numbers(2, 2, 1))
        etcd.request(at: 8, field: 4, put.protobufBytes)
        #expect(try etcd.read().revision == 3)
        etcd.request(at: 9, field: 10, numbers(1, 2, 2))
        #expect(refusal(etcd).contains("CORRUPT"))
    }

    @Test func `A write needs a permission and a current token`() throws {
        var etcd = StoppedEtcd()
        etcd.request(at: 5, field: 1100, texts("root", "", "", "aGFzaA=="))
        etcd.request(at: 6, field: 1104, texts("root", "root"))
        etcd.request(at: 7, field: 1100, texts("guest", "plain"))
        etcd.request(at: 8, field: 1000, [])
        etcd.request(at: 9, field: 1011, [], user: "guest")
        etcd.request(at: 10, field: 4, put.protobufBytes, user: "guest")
        etcd.request(at: 11, field: 4, put.protobufBytes, user: "root", authRevision: 3)
        etcd.request(at: 12, field: 4, put.protobufBytes, user: "root", authRevision: 4)
        let header = try SnapshotFile.header(try etcd.read().snapshot)
        let users = try AuthState(decoding: header.auth).users
        #expect(header.revision == 3 && users[bytes("root")]?.passwordHash == bytes("hash"))
        #expect(Bcrypt.matches(bytes("plain"), users[bytes("guest")]?.passwordHash ?? []))
        let nested = TransactionRequest(success: [.transaction(.init(success: [.put(put)]))])
        etcd.request(at: 13, field: 6, nested.protobufBytes, user: "guest")
        #expect(refusal(etcd).contains("only some releases"))
    }

    @Test func `A write that only Martlet refuses, an unknown one and a gap are refusals`() {
        var etcd = StoppedEtcd()
        let key = Bytes(repeating: 1, count: 5_000)
        etcd.request(at: 5, field: 4, PutRequest(key: key, value: []).protobufBytes)
        #expect(refusal(etcd).contains("entry 5 of the log cannot be applied"))
        etcd.request(at: 5, field: 77, [])
        #expect(refusal(etcd).contains("kind 77 is not known"))
        etcd.request(at: 9, field: 3, [])
        #expect(refusal(etcd).contains("no file in snap"))
    }

    @Test func `A torn last write is left out, and other damage is a refusal`() throws {
        var etcd = StoppedEtcd()
        for index in [5, 6] as [UInt64] { etcd.request(at: index, field: 4, put.protobufBytes) }
        #expect(try etcd.read { $0.removeLast(1_200) }.revision == 3)
        #expect(refusal(etcd) { $0[$0.count - 100] ^= 1 }.contains("is damaged"))
        #expect(refusal(etcd) { for at in 1_024..<1_536 { $0[at] = 0 } }.contains("is damaged"))
    }

    @Test func `The stamp follows the contents`() throws {
        var etcd = StoppedEtcd()
        let stamp = try etcd.write().stamp()
        #expect(try etcd.write().stamp() == stamp)
        etcd.request(at: 4, field: 4, put.protobufBytes)
        #expect(try etcd.write().stamp() != stamp)
    }
}
