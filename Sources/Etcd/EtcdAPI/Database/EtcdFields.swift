import Basics

/// The fields of a message of etcd's files, by number.
struct EtcdFields {
    private var numbers: [(field: UInt64, value: UInt64)] = []
    private var parts: [(field: UInt64, value: Bytes)] = []

    init(_ bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        while reader.remaining > 0 {
            let tag: UInt64 = try reader.readVarint("field")
            switch tag & 7 {
            case 0: numbers.append((tag >> 3, try reader.readVarint("number")))
            case 2: parts.append((tag >> 3, try reader.readCounted("bytes")))
            default: throw reader.failure("field", "wire type \(tag & 7) is not expected")
            }
        }
    }

    /// The field that says what an `InternalRaftRequest` asks for. Field 100 is its header. A
    /// request of the v2 API has its method in field 2.
    var requestKind: UInt64? { parts.first { $0.field != 100 }?.field }

    func number(_ field: UInt64) -> UInt64 { numbers.last { $0.field == field }?.value ?? 0 }
    func signed(_ field: UInt64) -> Int64 { Int64(bitPattern: number(field)) }
    func list(_ field: UInt64) -> [UInt64] { numbers.filter { $0.field == field }.map(\.value) }
    func bytes(_ field: UInt64) -> Bytes { parts.last { $0.field == field }?.value ?? [] }
    func text(_ field: UInt64) -> String { String(decoding: bytes(field), as: UTF8.self) }
    func all(_ field: UInt64) -> [Bytes] { parts.filter { $0.field == field }.map(\.value) }
    func message(_ field: UInt64) throws(DecodingFailure) -> EtcdFields {
        try EtcdFields(bytes(field))
    }
}
