package import Basics
package import Documents
package import Store

/// One key as a line of JSON, with etcd's field names, and with the key and the value in base64.
///
/// `dump export` and `store get --json` write these lines, and `store put --stdin` reads them.
package struct KeyRecord: Sendable, Equatable {
    /// Says why a line is no record.
    package struct Malformed: Error, Equatable {
        package let reason: String
    }

    /// A load reads past the revisions and the version, because the store assigns its own.
    private static let fields: Set<String> = [
        "key", "value", "lease", "create_revision", "mod_revision", "version", "may_be_stale",
    ]

    package let key: Bytes
    package let value: Bytes
    package let lease: Int64
    /// Whether the key comes from a damaged file, which may have lost a newer value.
    package let mayBeStale: Bool

    /// Returns the document for a key. Without its value, it cannot be loaded.
    package static func json(_ keyValue: KeyValue, withValue: Bool, mayBeStale: Bool = false)
        -> JSON
    {
        var json: JSON = [
            "key": .string(Base64.encode(keyValue.key)),
            "create_revision": .integer(keyValue.createRevision),
            "mod_revision": .integer(keyValue.modRevision),
            "version": .integer(keyValue.version),
        ]
        if keyValue.lease != 0 { json["lease"] = .integer(keyValue.lease) }
        if mayBeStale { json["may_be_stale"] = .bool(true) }
        if withValue { json["value"] = .string(Base64.encode(keyValue.value)) }
        return json
    }

    /// Whether the line is meant as JSON, and not as `KEY VALUE`.
    ///
    /// A key may begin with a brace too, but then a space follows it, and the line is no JSON.
    package static func begins(_ line: Bytes) -> Bool {
        // A JSON list is no input of either kind, and only the load stops at its first line.
        line == Bytes("[".utf8)
            || line.first == UInt8(ascii: "{")
                && (line.hasPrefix(Bytes(#"{"key": "#.utf8)) || (try? JSON.parse(line)) != nil
                    || !line.contains(UInt8(ascii: " ")))
    }

    package init(line: Bytes) throws(Malformed) {
        guard let json: JSON = try? JSON.parse(line), let object: JSONObject = json.objectValue
        else { throw Malformed(reason: "it is not a JSON object") }
        if json["hidden"] == true {
            throw Malformed(reason: "its value is hidden; export it with --show-secrets")
        }
        for member in object.members where !Self.fields.contains(member.key) {
            throw Malformed(reason: "it has the unknown field \"\(member.key.prefix(40))\"")
        }
        key = try Self.bytes("key", in: json)
        value = try Self.bytes("value", in: json)
        guard let id: Int64 = (json["lease"] ?? 0).intValue else {
            throw Malformed(reason: "its \"lease\" is not an integer")
        }
        lease = id
        mayBeStale = json["may_be_stale"] == true
    }

    private static func bytes(_ field: String, in json: JSON) throws(Malformed) -> Bytes {
        guard let found: JSON = json[field] else {
            throw Malformed(reason: "it has no \"\(field)\"")
        }
        guard let text: String = found.stringValue, case .success(let bytes) = Base64.decode(text)
        else { throw Malformed(reason: "its \"\(field)\" is not base64") }
        return bytes
    }
}
