import Basics
import Documents
import Keyspace

/// `get`: one key, decoded where it is an object of the API.
struct ObjectReport {
    let source: Source
    let key: Bytes
    let values: ValueReader
    let format: ManifestFormat?

    func write(to output: Output, revision: Int64) throws {
        guard let keyValue = try source.get(key, revision: revision) else {
            let time = revision == 0 ? "" : " at revision \(revision)"
            let part: String = source.isDamaged ? " in what is intact" : ""
            throw DumpError("there is no key \(key.readable)\(time)\(part)")
        }
        let isStale: Bool = source.mayBeStale(key, revision: revision)
        let content = values.shown(keyValue.value, at: key, revision: keyValue.modRevision)
        if let format {
            var writer = ManifestWriter(
                format: format, values: values, output: output, isList: false)
            writer.write(keyValue, content, mayBeStale: isStale)
            return try writer.finish()
        }
        write(keyValue, content, isStale: isStale, to: output)
        // With --show-secrets, only a value that cannot be decrypted or decoded stays hidden.
        if values.showsSecrets, case .hidden(let why) = content {
            throw DumpError("\(key.readable): \(why)")
        }
    }

    private func write(_ keyValue: KeyValue, _ content: Content, isStale: Bool, to output: Output) {
        if output.isJSON {
            output.write(content.added(to: Self.json(keyValue)).marked(mayBeStale: isStale).bytes())
            return
        }
        let lease = keyValue.lease == 0 ? "" : ", lease \(keyValue.lease)"
        output.write(
            Bytes(
                """
                # \(key.readable)\(isStale ? Output.staleMark : "")
                # created at \(keyValue.createRevision), written at \(keyValue.modRevision), \
                version \(keyValue.version), \(keyValue.value.count) bytes\(lease)
                """.utf8))
        guard let json = content.object else { return output.write(lines: content.lines) }
        output.write(PrettyJSON.bytes(json))
    }

    /// All but the value.
    static func json(_ keyValue: KeyValue) -> JSON {
        [
            "key": .string(keyValue.key.readable),
            "createRevision": .integer(keyValue.createRevision),
            "modRevision": .integer(keyValue.modRevision),
            "version": .integer(keyValue.version), "lease": .integer(keyValue.lease),
            "valueBytes": .integer(Int64(keyValue.value.count)),
        ]
    }
}
