public import Basics

/// The reader of every configuration file, which holds one `UserDocument`.
public enum ConfigDocument {
    /// Null for a file without content.
    ///
    /// Nothing in the file is dropped or misread: a repeated key, a second document and a value in
    /// curly quotes are errors that name their line.
    ///
    /// - Parameter allowsProse: whether values may be any text, as those of a manifest may.
    public static func parse(_ bytes: Bytes, allowsProse: Bool = false) throws(JSONError) -> JSON {
        let (json, flaw): (JSON, String?) = try parseLeniently(bytes, allowsProse: allowsProse)
        if let flaw { throw JSONError(flaw, at: 0) }
        return json
    }

    /// As kubectl reads its own file: the first document, and the last value of a repeated key.
    /// `dropped` describes the first thing that `parse` would refuse.
    public static func parseLeniently(
        _ bytes: Bytes, allowsProse: Bool = false
    ) throws(JSONError) -> (json: JSON, dropped: String?) {
        let documents: [UserDocument] = try UserDocument.all(in: bytes)
        guard let first: UserDocument = documents.first else { return (.null, nil) }
        let second: String? = documents.dropFirst().first { !$0.json.isNull }.map {
            "line \($0.line): there is more than one YAML document"
        }
        return (first.json, first.repeatedKey ?? second ?? (allowsProse ? nil : first.doubt))
    }
}
