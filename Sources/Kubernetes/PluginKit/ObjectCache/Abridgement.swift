import Basics
package import Documents
package import Objects

/// The objects of which a subscriber reads only the metadata. See docs/internals/object-cache.md.
///
/// An abridged object has its `kind`, its `apiVersion`, and its metadata without annotations and
/// managed fields. A mark in the metadata, where no client can put one, follows every copy.
package final class Abridgement: Sendable {
    package typealias Exception =
        @Sendable (ResourceKind, _ namespace: String, _ name: String, StoredValue) -> Bool

    private static let mark: String = "abridged"
    private static let omitted: [String] = ["annotations", "managedFields"]
    private static let typeKeys: [String] = ["kind", "apiVersion"]
    private static let opening: Bytes = Bytes(#"{"metadata":{"\#(mark)":true"#.utf8)
    /// Where the metadata's brace is in the result of `text`.
    static let metadataStart: Int = #"{"metadata":"#.utf8.count

    /// Asked again whenever the subscription's kinds are set.
    package let covers: @Sendable (ResourceKind) -> Bool
    /// Whether an object of a covered kind stays whole. It must depend only on its arguments.
    let spares: Exception

    package init(
        covers: @escaping @Sendable (ResourceKind) -> Bool,
        spares: @escaping Exception = { _, _, _, _ in false }
    ) {
        self.covers = covers
        self.spares = spares
    }

    /// Whether the document is, or was made from, an abridged object.
    package static func isMarked(_ json: JSON) -> Bool { json["metadata"]?[mark] != nil }

    /// `whole` with the metadata of `edited`, a changed copy of its abridged form. Nil if that sets
    /// anything that was left out, which its author cannot have seen.
    package static func restore(_ edited: JSON, onto whole: JSON) -> JSON? {
        guard let wanted: JSONObject = edited["metadata"]?.objectValue,
            var metadata: JSONObject = whole["metadata"]?.objectValue,
            !omitted.contains(where: { wanted[$0] != nil }),
            typeKeys.allSatisfy({ edited[$0] == whole[$0] }),
            edited.objectValue?.keys.allSatisfy({ $0 == "metadata" || typeKeys.contains($0) })
                == true
        else { return nil }
        metadata.removeAll { wanted[$0.key] == nil && !omitted.contains($0.key) }
        for member in wanted where member.key != mark { metadata[member.key] = member.value }
        var restored: JSON = whole
        restored["metadata"] = .object(metadata)
        return restored
    }

    /// The abridged object as JSON; nil unless the metadata is compact. Without a header, it cannot
    /// pass for a stored value.
    static func text(of stored: StoredValue) -> Bytes? {
        let scanner = JSONScanner(bytes: stored.value)
        var text: Bytes = opening
        text.reserveCapacity(288)
        func copy(_ key: Range<Int>, _ value: Int) {
            text.append(UInt8(ascii: ","))
            text.append(stored.value, key.lowerBound - 1..<scanner.end(ofValue: value))
        }
        let end: Int = scanner.members(at: stored.splicePoint - 1) { key, value in
            if !omitted.contains(where: { scanner.isKey(key, $0) }) { copy(key, value) }
            return true
        }
        guard scanner.byte(end) == UInt8(ascii: "}") else { return nil }
        text.append(UInt8(ascii: "}"))
        var missing: Int = typeKeys.count
        scanner.members(at: StoredValue.headerBytes) { key, value in
            guard typeKeys.contains(where: { scanner.isKey(key, $0) }) else { return true }
            copy(key, value)
            missing -= 1
            return missing > 0
        }
        text.append(UInt8(ascii: "}"))
        return text
    }
}
