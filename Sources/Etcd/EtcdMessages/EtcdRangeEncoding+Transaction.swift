public import Basics
import Documents
public import Store

/// The fields of a `TxnResponse` behind its header, for answers that nobody holds.
extension EtcdRangeEncoding: TransactionEncoding {
    public func begin(succeeded: Bool) -> Bytes {
        var writer = ProtobufWriter()
        writer.write(2, succeeded)
        return writer.bytes
    }

    public func around(_ range: RangeSummary) -> (head: Bytes, tail: Bytes) {
        let (head, tail) = range.around(header: ResponseHeader(revision: range.revision))
        return (beginAnswer(1, head, bytes: range.bytes + tail.count), tail)
    }

    public func beginTransaction(bytes: Int) -> Bytes {
        var header = ProtobufWriter()
        header.write(1, ResponseHeader(revision: 0))
        return beginAnswer(4, header.bytes, bytes: bytes)
    }

    public func encode(_ response: TransactionResponse) -> Bytes {
        var writer = ProtobufWriter()
        response.encodeBehindHeader(to: &writer)
        return writer.bytes
    }

    /// A `ResponseOp` up to the end of `head`, behind which `bytes` bytes follow.
    private func beginAnswer(_ field: Int, _ head: Bytes, bytes: Int) -> Bytes {
        let count = head.count + bytes
        var writer = ProtobufWriter()
        writer.beginElement(3, count: ProtobufWriter.elementBytes(count))
        writer.beginElement(field, count: count)
        return writer.bytes + head
    }
}
