public import Basics
import Documents
public import Store

/// The value of Kubernetes' updates can be gathered from the socket into an array of its own, so
/// that decoding need not copy it out of the message.
extension TransactionRequest {
    /// The first operation for success, where that is a put with only a key and a value.
    private struct PlainPut {
        let start: Int
        let key: Bytes
        let value: Range<Int>

        init?(in head: Bytes, messageBytes: Int) {
            var reader = ByteReader(head)
            // Enters the next field if it has this number and a length, and returns its content.
            func enter(_ number: UInt64) -> Range<Int>? {
                var ahead: ByteReader = reader
                guard (try? ahead.readVarint("tag")) == number << 3 | 2,
                    let count: Int = try? Int(clamping: ahead.readVarint("length")),
                    count <= messageBytes - ahead.offset
                else { return nil }
                reader = ahead
                return reader.offset..<reader.offset + count
            }
            while let compare: Range<Int> = enter(1) {
                guard (try? reader.skip("compare", count: compare.count)) != nil else { return nil }
            }
            start = reader.offset
            guard let operation: Range<Int> = enter(2), let put: Range<Int> = enter(2),
                let name: Range<Int> = enter(1),
                let key: Bytes = try? reader.read("key", count: name.count),
                let value: Range<Int> = enter(2),
                value.upperBound == put.upperBound, put.upperBound == operation.upperBound
            else { return nil }
            (self.key, self.value) = (key, value)
        }
    }

    /// Where that value lies in a message that begins with `head`. Nil for other messages, and if
    /// `head` is too short to tell.
    public static func placeOfValue(head: Bytes, messageBytes: Int) -> Range<Int>? {
        PlainPut(in: head, messageBytes: messageBytes)?.value
    }

    /// Decodes a message out of which the bytes at `placeOfValue` were taken.
    public init(protobuf rest: Bytes, without value: Bytes) throws(DecodingFailure) {
        guard let put = PlainPut(in: rest, messageBytes: rest.count + value.count),
            put.value.count == value.count
        else { preconditionFailure("the value was not taken from its place") }
        let behind: ArraySlice<UInt8> = rest[put.value.lowerBound...]
        guard var request = try? TransactionRequest(protobuf: Bytes(rest[..<put.start] + behind))
        else {
            // The error names a place in the message that was sent.
            self = try TransactionRequest(
                protobuf: Bytes(rest[..<put.value.lowerBound]) + value + behind)
            return
        }
        request.success.insert(.put(PutRequest(key: put.key, value: value)), at: 0)
        self = request
    }
}
