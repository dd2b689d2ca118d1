public import Basics
public import Documents
public import Store

extension KeyValue: ProtobufEncodable, ProtobufDecodable {
    public static var messageName: String { "KeyValue" }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, key)
        writer.write(2, createRevision)
        writer.write(3, modRevision)
        writer.write(4, version)
        writer.write(5, value)
        writer.write(6, lease)
    }

    /// Bytes that the message takes as a repeated field with a key and a value of these sizes,
    /// which it need not have yet.
    public func elementBytes(keyBytes: Int, valueBytes: Int) -> Int {
        ProtobufWriter.elementBytes(messageBytes(keyBytes: keyBytes, valueBytes: valueBytes))
    }

    /// Bytes of the message as a field, whole.
    var elementBytes: Int { elementBytes(keyBytes: key.count, valueBytes: value.count) }

    /// What stands before the value, with a key that `self` need not have.
    func begin(
        as field: Int, key: UnsafeRawBufferPointer, valueBytes: Int,
        in writer: inout MeasuredWriter
    ) {
        writer.beginElement(
            field, count: messageBytes(keyBytes: key.count, valueBytes: valueBytes))
        if unsafe !key.isEmpty {
            writer.beginElement(1, count: key.count)
            unsafe writer.write(raw: key)
        }
        writer.write(2, createRevision)
        writer.write(3, modRevision)
        writer.write(4, version)
        if valueBytes > 0 { writer.beginElement(5, count: valueBytes) }
    }

    /// What stands behind it.
    func end(in writer: inout MeasuredWriter) { writer.write(6, lease) }

    /// Bytes of the message itself.
    func messageBytes(keyBytes: Int, valueBytes: Int) -> Int {
        func counted(_ count: Int) -> Int {
            count == 0 ? 0 : ProtobufWriter.elementBytes(count)
        }
        return counted(keyBytes) + ProtobufWriter.bytes(of: createRevision)
            + ProtobufWriter.bytes(of: modRevision) + ProtobufWriter.bytes(of: version)
            + counted(valueBytes) + ProtobufWriter.bytes(of: lease)
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        self.init(key: [], value: [], createRevision: 0, modRevision: 0, version: 0)
        while let field = try reader.next() {
            switch field {
            case 1: key = try reader.bytes()
            case 2: createRevision = try reader.signed()
            case 3: modRevision = try reader.signed()
            case 4: version = try reader.signed()
            case 5: value = try reader.bytes()
            case 6: lease = try reader.signed()
            default: try reader.skip()
            }
        }
    }
}

extension Event: ProtobufEncodable, ProtobufDecodable {
    public static var messageName: String { "Event" }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, UInt64(kind.rawValue))
        writer.write(2, keyValue)
        if let previous { writer.write(3, previous) }
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        self.init(
            kind: .put,
            keyValue: KeyValue(key: [], value: [], createRevision: 0, modRevision: 0, version: 0))
        while let field = try reader.next() {
            switch field {
            case 1: kind = try reader.unsigned() == 1 ? .delete : .put
            case 2: keyValue = try KeyValue(within: &reader)
            case 3: previous = try KeyValue(within: &reader)
            default: try reader.skip()
            }
        }
    }
}

extension Event {
    private var messageBytes: Int {
        ProtobufWriter.bytes(of: Int64(kind.rawValue)) + keyValue.elementBytes
            + (previous?.elementBytes ?? 0)
    }

    /// What the event takes of a `WatchResponse`.
    public var elementBytes: Int { ProtobufWriter.elementBytes(messageBytes) }

    /// Visits `events` in parts, as they stand in a `WatchResponse` behind its other fields. Each
    /// value is a part of its own, so that the caller makes the only copy of it.
    public static func visitWatchResponse(
        _ events: [Event], _ visit: (UnsafeRawBufferPointer) -> Void
    ) {
        let measure: Int = events.reduce(0) {
            $0 + $1.elementBytes - $1.keyValue.value.count - ($1.previous?.value.count ?? 0)
        }
        var visited: Int = 0
        func flush(_ writer: borrowing MeasuredWriter) {
            unsafe visit(UnsafeRawBufferPointer(rebasing: writer.written[visited...]))
            visited = writer.count
        }
        func write(_ keyValue: KeyValue, as field: Int, in writer: inout MeasuredWriter) {
            unsafe keyValue.key.withUnsafeBytes { key in
                unsafe keyValue.begin(
                    as: field, key: key, valueBytes: keyValue.value.count, in: &writer)
            }
            flush(writer)
            unsafe keyValue.value.withUnsafeBytes(visit)
            keyValue.end(in: &writer)
        }
        _ = Bytes.written(measure: measure) { writer in
            for event in events {
                writer.beginElement(11, count: event.messageBytes)
                writer.write(1, Int64(event.kind.rawValue))
                write(event.keyValue, as: 2, in: &writer)
                if let previous = event.previous { write(previous, as: 3, in: &writer) }
            }
            flush(writer)
        }
    }
}
