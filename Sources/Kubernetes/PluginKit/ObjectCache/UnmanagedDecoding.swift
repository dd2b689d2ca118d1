import Basics
package import Documents
package import Objects

// Managed fields are a large part of most objects, and a reader that writes nothing back
// rarely needs them.

extension StoredValue {
    /// Like `decode()`, without `metadata.managedFields`. Nil if the rest cannot be decoded.
    package func decodeUnmanaged() -> JSON? {
        guard !isSealed else { return nil }
        guard let list: Range<Int> = managedFields else {
            return (try? decode()).map { unmanaged($0) }
        }
        var rest: Bytes = []
        rest.reserveCapacity(value.count - list.count)
        rest.append(value, Self.headerBytes..<list.lowerBound)
        rest.append(UInt8(ascii: "0"))
        rest.append(value, list.upperBound..<value.count)
        guard let json: JSON = try? JSON.parse(rest) else { return nil }
        return unmanaged(json)
    }

    /// Where their list is in `value`.
    fileprivate var managedFields: Range<Int>? {
        let scanner = JSONScanner(bytes: value)
        return scanner.member("managedFields", at: splicePoint - 1).map {
            $0..<scanner.end(ofValue: $0)
        }
    }
}

extension CachedObject {
    /// Like `transientObject`, without `metadata.managedFields`.
    package var unmanagedObject: Object? {
        guard isValid, let body, !body.isAbridged else { return transientObject }
        let json: JSON? =
            body.template?.unmanagedJSON(body.bytes)
            ?? StoredValue(verified: body.value).decodeUnmanaged()
        return json.map { Object(kind: kind, json: $0, revision: revision) }
    }
}

extension Template {
    /// Applies only the edits outside of the managed fields.
    fileprivate func unmanagedJSON(_ delta: Bytes) -> JSON? {
        let list: Range<Int> = StoredValue(verified: text).managedFields ?? 0..<0
        var start: Int = StoredValue.headerBytes
        var rest: Bytes = []
        rest.reserveCapacity(delta.count)
        rest.append(delta, 0..<start)
        forEachEdit(of: delta) { old, _, new in
            if !list.contains(old.lowerBound) { rest.append(delta, start..<new.upperBound) }
            start = new.upperBound
        }
        guard let patched: JSON = json(rest) else { return nil }
        return unmanaged(patched)
    }
}

private func unmanaged(_ whole: consuming JSON) -> JSON {
    var json: JSON = consume whole
    json["metadata"]?["managedFields"] = nil
    return json
}
