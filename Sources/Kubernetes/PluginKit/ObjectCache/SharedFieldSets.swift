import Basics
import Documents
import Objects

/// Decodes objects so that equal `managedFields[].fieldsV1` trees are parsed and stored once.
/// The replicas of a workload and the revisions of an object mostly have the same ones.
enum SharedFieldSets {
    private static let known: SharedValues<JSON?> = SharedValues(bytesMax: 256 << 10)

    /// Equivalent to `stored.decode()`.
    static func decode(_ stored: StoredValue) -> JSON? {
        let scanner = JSONScanner(bytes: stored.value)
        guard let list: Int = scanner.member("managedFields", at: stored.splicePoint - 1) else {
            return try? stored.decode()
        }
        var rest: Bytes = []
        var copied: Int = StoredValue.headerBytes
        var trees: [(index: Int, tree: JSON)] = []
        for (index, entry) in scanner.elements(at: list).enumerated() {
            guard let start: Int = scanner.member("fieldsV1", at: entry) else { continue }
            rest += stored.value[copied..<start]
            rest.append(UInt8(ascii: "0"))
            copied = scanner.end(ofValue: start)
            guard let shared: JSON = tree(Bytes(stored.value[start..<copied])) else { return nil }
            trees.append((index, shared))
        }
        rest += stored.value[copied...]
        guard var json: JSON = try? JSON.parse(rest) else { return nil }
        guard var entries: [JSON] = json.path("metadata", "managedFields")?.arrayValue else {
            return json
        }
        for (index, shared) in trees where index < entries.count {
            entries[index]["fieldsV1"] = shared
        }
        json.set(.array(entries), at: "metadata", "managedFields")
        return json
    }

    private static func tree(_ text: Bytes) -> JSON? {
        known.value(of: text) { try? JSON.parse($0) }
    }
}
