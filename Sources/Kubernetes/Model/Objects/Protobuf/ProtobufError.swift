import Basics
import Documents

/// Why bytes are not the protobuf message that was expected.
public struct ProtobufError: Error, Sendable, Hashable, CustomStringConvertible {
    public let reason: String

    init(_ reason: String) {
        self.reason = reason
    }

    public var description: String { "proto: \(reason)" }
}

extension ProtobufReader {
    mutating func readField() throws(ProtobufError) -> (number: UInt64, value: Value) {
        do { return try field() } catch { throw ProtobufError(error.reason) }
    }

    mutating func readVarint() throws(ProtobufError) -> UInt64 {
        do { return try packedNumber() } catch { throw ProtobufError(error.reason) }
    }
}
