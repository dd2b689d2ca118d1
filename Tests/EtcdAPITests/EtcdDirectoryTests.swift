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
    var value = "v"
    /// The password hash and the role of the user root, if there is one.
    var root: (hash: String, role: String)?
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

    mutating func change(at index: UInt64, kind: UInt64, member: UInt64) {
        let json =
            #"{"id":18446744073709551615,"peerURLs":["http://h:\#(member)"],"name":"m\#(member)"}"#
        entry(
            at: index, kind: 1,
            Self.message { message in
                message.write(2, kind)
                message.write(3, member)
                message.write(4, json)
            })
    }

    mutating func request(at index: UInt64, field: Int, _ body: Bytes) {
        entry(at: index, kind: 0, Self.message { $0.writeElement(field, body) })
    }

    func read(cutting cut: Int = 0, users: Bytes = []) throws -> EtcdDirectory.Contents {
        let member = folder.path + "/member"
        for name in ["snap", "wal"] { try Files.makeDirectories("\(member)/\(name)") }
        let content = Bytes(log.bytes.dropLast(cut)) + Bytes(repeating: 0, count: 64)
        try Files.save(member + "/wal/0-0.wal", content, mode: 0o600)
        let writer = try BoltWriter(member + "/snap/db")
        if let root {
            try writer.begin(bucket: bytes("auth"))
            try writer.add(bytes("authEnabled"), [1])
            try writer.begin(bucket: bytes("authUsers"))
            let user = Self.message { message in
                message.write(2, root.hash)
                message.write(3, root.role)
            }
            try writer.add(bytes("root"), user)
        }
        try writer.begin(bucket: bytes("key"))
        let stored = Self.message { message in
            message.write(1, "k")
            for field in [2, 3] { message.write(field, Int64(2)) }
            message.write(4, Int64(1))
            message.write(5, value)
        }
        let position: Bytes = [0, 0, 0, 0, 0, 0, 0, 2, 0x5f, 0, 0, 0, 0, 0, 0, 0, 0]
        try writer.add(position, stored)
        try writer.begin(bucket: bytes("meta"))
        try writer.add(bytes("consistent_index"), [0, 0, 0, 0, 0, 0, 0, 4])
        try writer.finish()
        return try EtcdDirectory(folder.path).read(scratch: folder.path + "/scratch", users: users)
    }
}

@Suite struct EtcdDirectoryTests {
    private let put = PutRequest(key: bytes("late"), value: []).protobufBytes
    private let grant = StoppedEtcd.message { $0.write(2, Int64(7)) }

    private func refusal(_ etcd: StoppedEtcd, cutting cut: Int = 0) -> String {
        #expect(throws: EtcdDatabaseError.self) { try etcd.read(cutting: cut) }?.description ?? ""
    }

    @Test func `Ids, members and data are etcd's, and the fingerprint follows them`() throws {
        let first = StoppedEtcd()
        let contents = try first.read()
        #expect(contents.clusterID == 9 && contents.memberID == 1 && contents.appliedIndex == 4)
        #expect(contents.members.map(\.name) == ["m1", "m2", "m3"])
        #expect(try SnapshotFile.header(contents.snapshot).revision == 2)
        withExtendedLifetime(first) {}
        #expect(try StoppedEtcd().read().fingerprint == contents.fingerprint)
        var other = StoppedEtcd()
        other.value = "w"
        #expect(try other.read().fingerprint != contents.fingerprint)
        var smaller = StoppedEtcd()
        smaller.change(at: 5, kind: 1, member: 3)
        let two = try smaller.read()
        #expect(two.members.map(\.id) == [1, 2] && two.fingerprint != contents.fingerprint)
    }

    @Test func `Members with other salts differ only until they take the same users`() throws {
        func member(_ hash: String, role: String = "root") -> StoppedEtcd {
            var etcd = StoppedEtcd()
            etcd.root = (hash, role)
            return etcd
        }
        let (first, second) = (try member("one").read(), try member("two").read())
        #expect(first.fingerprint != second.fingerprint)
        #expect(first.fingerprint >> 24 == second.fingerprint >> 24)
        let taker = member("two")
        let taken = try taker.read(users: first.users)
        #expect(taken.fingerprint == first.fingerprint)
        #expect(try SnapshotFile.header(taken.snapshot).auth == first.users)
        withExtendedLifetime(taker) {}
        #expect(
            try member("one", role: "guest").read().fingerprint >> 24 != first.fingerprint >> 24)
        #expect(throws: EtcdDatabaseError.self) {
            try member("two", role: "guest").read(users: first.users)
        }
        // Users that are known by their certificates alone.
        #expect(try AuthState(decoding: member("").read().users).isEnabled)
    }

    @Test func `A write that only Martlet refuses is not taken for one that failed`() throws {
        var long = StoppedEtcd()
        let key = Bytes(repeating: 1, count: 5_000)
        long.request(at: 5, field: 4, PutRequest(key: key, value: []).protobufBytes)
        #expect(refusal(long).contains("the log has later writes"))
        var failed = StoppedEtcd()
        failed.request(at: 5, field: 4, PutRequest(key: [1], value: [], lease: 3).protobufBytes)
        #expect(try failed.read().imported.revision == 2)
    }

    @Test func `A write, a lease or a user that only the log has is a refusal`() {
        for (field, body) in [(4, put), (8, grant), (1100, Bytes([10, 1, 97]))] {
            var etcd = StoppedEtcd()
            etcd.request(at: 5, field: field, body)
            #expect(refusal(etcd).contains("the log has later writes; start etcd again"))
        }
    }

    @Test func `Later entries that change nothing, or were overwritten, are no obstacle`() throws {
        var etcd = StoppedEtcd()
        etcd.request(at: 5, field: 4, put)
        etcd.request(at: 5, field: 5, DeleteRangeRequest(.key(bytes("absent"))).protobufBytes)
        etcd.request(at: 6, field: 8, grant)
        etcd.request(at: 7, field: 9, StoppedEtcd.message { $0.write(1, Int64(7)) })
        #expect(try etcd.read().imported.revision == 2)
    }

    @Test func `A gap, a torn log, a learner and a removed member are refusals`() {
        var gap = StoppedEtcd()
        gap.request(at: 9, field: 3, [])
        #expect(!refusal(gap).isEmpty)
        #expect(refusal(StoppedEtcd(), cutting: 12).contains("the log cannot be read"))
        var learner = StoppedEtcd()
        learner.change(at: 5, kind: 3, member: 4)
        #expect(refusal(learner).contains("learner"))
        var removed = StoppedEtcd()
        removed.change(at: 5, kind: 1, member: 1)
        #expect(refusal(removed).contains("removed"))
    }
}
