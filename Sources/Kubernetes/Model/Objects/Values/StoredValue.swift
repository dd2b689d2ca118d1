public import Basics
public import Documents

/// The value of an object's key: a header and the object as clients get it, compact JSON without
/// `metadata.resourceVersion`. See docs/internals/formats/stored-object.md.
public struct StoredValue: Sendable {
    public static let headerBytes = 16
    private static let magic: Bytes = [0x4d, 0x4f, 0x42, 0x4a]
    /// kube-apiserver's own: `k8s` and a zero byte before the message.
    private static let protobufMagic: Bytes = [0x6b, 0x38, 0x73, 0x00]
    private static let format: UInt8 = 1
    private static let sealedFlag: UInt8 = 1

    public let value: Bytes
    /// Whether the part behind the header is encrypted.
    public let isSealed: Bool
    /// Where in `value` the resource version goes: right behind the `{` of the metadata.
    public let splicePoint: Int

    /// Checks the header and the checksum.
    public init(_ value: Bytes) throws(StoredValueError) {
        guard value.hasPrefix(Self.magic) else {
            throw value.hasPrefix(Self.protobufMagic) ? .protobuf : .foreign
        }
        guard value.count > Self.headerBytes else { throw .damaged("it ends early") }
        guard value[4] == Self.format else { throw .newer(format: value[4]) }
        let flags = value[5]
        guard flags & ~Self.sealedFlag == 0, value[6] == 0, value[7] == 0 else {
            throw .damaged("unknown flags")
        }
        let splice = Self.splicePoint(inHeader: value)
        let checksum = Self.littleEndian(value, at: 12)
        guard checksum == Self.checksum(of: value) else { throw .damaged("checksum mismatch") }
        isSealed = flags & Self.sealedFlag != 0
        guard splice >= Self.headerBytes, splice < value.count,
            isSealed || value[splice - 1] == 0x7b
        else { throw .damaged("splice point outside of the object") }
        self.value = value
        splicePoint = splice
    }

    /// For a value that has passed `init(_:)` before and stayed in memory. It reads the header.
    package init(verified value: Bytes) {
        self.value = value
        isSealed = value[5] & Self.sealedFlag != 0
        splicePoint = Self.splicePoint(inHeader: value)
    }

    /// The checksum of a valid value that begins with this header.
    package static func checksum(inHeader header: Bytes) -> UInt32 { littleEndian(header, at: 12) }

    /// The stored form of an object; a `resourceVersion` in it is left out.
    public static func encode(_ json: JSON) -> Bytes {
        var bytes: Bytes = []
        // Room for a typical pod.
        bytes.reserveCapacity(4000)
        bytes += emptyHeader
        let splice = writeObject(json, to: &bytes)
        patch(&bytes, at: 8, UInt32(splice))
        patch(&bytes, at: 12, checksum(of: bytes))
        return bytes
    }

    private static let emptyHeader: Bytes = magic + [format] + Bytes(repeating: 0, count: 11)

    private static func patch(_ bytes: inout Bytes, at offset: Int, _ value: UInt32) {
        for index in 0..<4 {
            bytes[offset + index] = UInt8(truncatingIfNeeded: value >> UInt32(index * 8))
        }
    }

    /// The object as clients get it, with the revision it was last written at.
    public func wireBytes(revision: Int64) -> Bytes {
        var out = Bytes()
        out.reserveCapacity(value.count + 32)
        appendWire(to: &out, revision: revision)
        return out
    }

    /// The same, behind what `out` holds already.
    public func appendWire(to out: inout Bytes, revision: Int64) {
        unsafe value.withUnsafeBytes { text in
            unsafe out += UnsafeRawBufferPointer(rebasing: text[Self.headerBytes..<splicePoint])
            Self.appendVersion(revision, isLast: value[splicePoint] == UInt8(ascii: "}"), to: &out)
            unsafe out += UnsafeRawBufferPointer(rebasing: text[splicePoint...])
        }
    }

    /// `wireBytes` without the members in `prefix`. Nil unless the object begins with those.
    package func wireBytes(revision: Int64, without prefix: Bytes) -> Bytes? {
        let first: Int = Self.headerBytes + 1 + prefix.count
        guard first <= splicePoint, body.dropFirst().starts(with: prefix) else { return nil }
        var out = Bytes()
        out.reserveCapacity(value.count + 32)
        out.append(UInt8(ascii: "{"))
        out += value[first..<splicePoint]
        Self.appendVersion(revision, isLast: value[splicePoint] == UInt8(ascii: "}"), to: &out)
        out += value[splicePoint...]
        return out
    }

    /// The value with other text in place of the first `count` bytes of its body. Nil unless those
    /// precede the metadata.
    package func replacingStart(count: Int, with start: Bytes) -> Bytes? {
        guard Self.headerBytes + count < splicePoint else { return nil }
        var bytes: Bytes = []
        bytes.reserveCapacity(value.count - count + start.count)
        bytes += Self.emptyHeader
        bytes += start
        bytes += body.dropFirst(count)
        Self.patch(&bytes, at: 8, UInt32(splicePoint - count + start.count))
        Self.patch(&bytes, at: 12, Self.checksum(of: bytes))
        return bytes
    }

    /// The member that `appendWire` puts at the splice point.
    public static func appendVersion(_ revision: Int64, isLast: Bool, to out: inout Bytes) {
        out += versionKey
        var digits = String(revision)
        digits.withUTF8 { unsafe out += $0 }
        out.append(UInt8(ascii: "\""))
        if !isLast { out.append(UInt8(ascii: ",")) }
    }

    private static let versionKey: Bytes = Bytes(#""resourceVersion":""#.utf8)

    /// The splice point of a valid value that begins with this header.
    public static func splicePoint(inHeader header: Bytes) -> Int {
        Int(littleEndian(header, at: 8))
    }

    /// `StoredValue(value).wireBytes(revision:)`.
    public static func wireBytes(
        _ value: Bytes, revision: Int64
    ) throws(StoredValueError) -> Bytes {
        try StoredValue(value).wireBytes(revision: revision)
    }

    /// The JSON text behind the header, without resource version.
    public var body: ArraySlice<UInt8> { value[Self.headerBytes...] }

    public func decode() throws(StoredValueError) -> JSON {
        guard !isSealed else { throw .sealed }
        do {
            return try JSON.parse(body)
        } catch {
            throw .damaged(error.message)
        }
    }

    /// Writes the members and answers the offset behind the `{` of the metadata.
    private static func writeObject(_ json: JSON, to out: inout Bytes) -> Int {
        var object = json.objectValue ?? JSONObject()
        var metadata = object["metadata"]?.objectValue ?? JSONObject()
        if metadata.isEmpty || metadata.contains("resourceVersion") {
            metadata["resourceVersion"] = nil
            object.replace("metadata", with: .object(metadata))
        }
        var splice = 0
        out.append(UInt8(ascii: "{"))
        for (index, member) in object.members.enumerated() {
            if index > 0 { out.append(UInt8(ascii: ",")) }
            JSON.write(member.key, to: &out)
            out.append(UInt8(ascii: ":"))
            if member.key == "metadata" { splice = out.count + 1 }
            member.value.write(to: &out)
        }
        out.append(UInt8(ascii: "}"))
        return splice
    }

    private static func littleEndian(_ bytes: Bytes, at offset: Int) -> UInt32 {
        (0..<4).reduce(0) { $0 | UInt32(bytes[offset + $1]) << UInt32($1 * 8) }
    }

    /// Covers the header but for the checksum itself, and all that follows.
    private static func checksum(of value: Bytes) -> UInt32 {
        CRC32C.checksum(value[headerBytes...], continuing: CRC32C.checksum(value[..<12]))
    }
}

/// What is wrong with a value under `/registry`.
public enum StoredValueError: Error, Sendable, Hashable, CustomStringConvertible {
    /// Not written by Martlet's API.
    case foreign
    /// Written by kube-apiserver in Kubernetes' protobuf.
    case protobuf
    case newer(format: UInt8)
    case sealed
    case damaged(String)

    public var description: String {
        switch self {
        case .foreign: "the stored value is not an object that this API server wrote"
        case .protobuf:
            "the stored value is Kubernetes protobuf, which kube-apiserver wrote and this server"
                + " does not read"
        case .newer(let format): "the stored object has format \(format), newer than this server"
        case .sealed: "the stored object is encrypted and this server has no key for it"
        case .damaged(let reason): "the stored object is damaged: \(reason)"
        }
    }
}
