public import Basics
import Documents
public import Store

/// The keys of a `RangeResponse`, written without a `KeyValue` that holds them.
public struct EtcdRangeEncoding: RangeEncoding {
    public let wantsTotalsFirst: Bool

    public init(wantsTotalsFirst: Bool = true) {
        self.wantsTotalsFirst = wantsTotalsFirst
    }

    public func bytes(_ state: KeyValue, keyBytes: Int, valueBytes: Int) -> Int {
        state.elementBytes(keyBytes: keyBytes, valueBytes: valueBytes)
    }

    public func begin(
        _ state: KeyValue, key: UnsafeRawBufferPointer, valueBytes: Int,
        in writer: inout MeasuredWriter
    ) {
        unsafe state.begin(as: 2, key: key, valueBytes: valueBytes, in: &writer)
    }

    public func end(_ state: KeyValue, in writer: inout MeasuredWriter) {
        state.end(in: &writer)
    }
}

extension RangeSummary {
    /// What stands before and behind the keys of a `RangeResponse`.
    public func around(header: ResponseHeader) -> (head: Bytes, tail: Bytes) {
        var head = ProtobufWriter()
        head.write(1, header)
        var tail = ProtobufWriter()
        tail.write(3, more)
        tail.write(4, count)
        return (head.bytes, tail.bytes)
    }
}
