import Basics

/// Gives equal texts one parsed value. It starts again when it holds `bytesMax` of text.
final class SharedValues<Value: Sendable>: Sendable {
    private struct Table: Sendable {
        var values: [BytesKey: Value] = [:]
        var byteCount: Int = 0
    }

    private static var entryBytes: Int { 64 }

    private let bytesMax: Int
    private let table: Locked<Table> = Locked(Table())

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    func removeAll() { table.withLock { $0 = Table() } }

    func value(of text: Bytes, _ parse: (Bytes) -> Value) -> Value {
        guard text.count < bytesMax / 8 else { return parse(text) }
        if let known: Value = table.withLock({ $0.values[BytesKey(text)] }) { return known }
        let parsed: Value = parse(text)
        table.withLock { table in
            if table.byteCount > bytesMax { table = Table() }
            table.values[BytesKey(text)] = parsed
            table.byteCount += text.count + Self.entryBytes
        }
        return parsed
    }
}
