import Objects

/// The form in which the client wants objects, from its `Accept` header.
struct Representation: Sendable, Hashable {
    enum Form: Sendable, Hashable { case full, table, metadata }
    enum IncludedObject: String, Sendable {
        case none = "None", metadata = "Metadata", object = "Object"
    }

    enum Media: String, Sendable, CaseIterable {
        case json = "application/json"
        case yaml = "application/yaml"
        case protobuf = "application/vnd.kubernetes.protobuf"
    }

    var form = Form.full
    var media = Media.json
    /// Of `Table` and `PartialObjectMetadata`.
    var metaVersion = "v1"
    var includedObject = IncludedObject.metadata

    static let json = Representation()

    /// The first of the client's choices that this server can give.
    init(accept: String?, query: QueryParameters, kind: ResourceKind? = nil) throws(APIError) {
        if let text = query["includeObject"] {
            guard let included = IncludedObject(rawValue: text) else {
                throw .badRequest(
                    "unrecognized includeObject value: \"\(text)\", must be one of: "
                        + "'None', 'Metadata', 'Object'")
            }
            includedObject = included
        }
        guard let accept, !accept.isEmpty else { return }
        for choice in accept.fields(separator: ",") {
            let parts = choice.fields(separator: ";").map { trimmed($0[...]) }
            guard let type = parts.first, let served = Self.media(type) else { continue }
            media = served
            var parameters: [String: String] = [:]
            for part in parts.dropFirst() {
                let pair = part.split(separator: "=", maxSplits: 1).map(trimmed)
                if pair.count == 2 { parameters[pair[0]] = pair[1] }
            }
            if media == .protobuf, kind?.custom != nil, parameters["as"] == nil { continue }
            guard let shape = parameters["as"] else { return }
            guard parameters["g"] == "meta.k8s.io", let version = parameters["v"],
                version == "v1" || (version == "v1beta1" && media != .protobuf)
            else { continue }
            switch shape {
            case "Table" where media != .protobuf: form = .table
            case "PartialObjectMetadata", "PartialObjectMetadataList": form = .metadata
            default: continue
            }
            metaVersion = version
            return
        }
        throw .notAcceptable(Media.allCases.map(\.rawValue))
    }

    private init() {}

    private static func media(_ type: String) -> Media? {
        type == "*/*" || type == "application/*" ? .json : Media(rawValue: type)
    }
}

/// Without blanks at either end.
func trimmed(_ text: Substring) -> String {
    let start = text.drop { $0 == " " || $0 == "\t" }
    var end = start
    while let last = end.last, last == " " || last == "\t" { end.removeLast() }
    return String(end)
}
