import Basics
import Documents
import HTTP
package import Objects

/// Makes discovery and OpenAPI documents. It encodes again only the parts whose kinds have changed.
package struct DocumentBuilder: Sendable {
    private static let openAPIPrefix: String = "/openapi/v3/"

    private let registry: KindRegistry
    private var groups: ServedGroups = ServedGroups()
    private var pieces: OpenAPIPieces
    /// By the path of a group version.
    private var builtInHashes: [String: String] = [:]

    /// Keeps at most `bytesMax` of OpenAPI.
    package init(_ registry: KindRegistry, bytesMax: Int = 32 << 20) {
        self.registry = registry
        pieces = OpenAPIPieces(bytesMax: bytesMax)
    }

    /// The bytes of OpenAPI that it keeps, and how many pieces it has encoded.
    package var usage: (bytes: Int, encodings: Int) { (pieces.byteCount, pieces.encodings) }

    /// Nil if no document has this path.
    package mutating func document(_ request: DocumentRequest) -> PublishedDocument? {
        document(request, with: AggregatedDiscovery(apis: []))
    }

    mutating func document(_ request: DocumentRequest, with external: AggregatedDiscovery)
        -> PublishedDocument?
    {
        for fingerprint in groups.follow(registry) { pieces.forget(fingerprint) }
        if request.path == "/openapi/v2" {
            let kinds: [ResourceKind] = groups.allVersions.flatMap(\.kinds)
            return pieces.document(OpenAPI(.v2, kinds: kinds), request)
        }
        if request.path.hasPrefix(Self.openAPIPrefix) {
            guard let found = groups.version(at: request.path.dropFirst(Self.openAPIPrefix.count)),
                found.group != UsageKinds.group
            else { return nil }
            var made: PublishedDocument = pieces.document(OpenAPI(.v3, kinds: found.kinds), request)
            made.urlHash = hash(found)
            return made
        }
        let isList: Bool = request.path == "/apis" || request.form == .aggregated
        guard
            let text = isList ? groupList(request, external) : json(request.path, external)?.bytes()
        else { return nil }
        let gzip: Bool = request.acceptsGzip && text.count > APIResponse.uncompressedBytesMax
        return PublishedDocument([BodyPiece(text + [0x0a], gzip: gzip)], gzip: gzip)
    }

    private mutating func json(_ path: String, _ external: AggregatedDiscovery) -> JSON? {
        switch path {
        case "/": return paths
        case "/api": return Discovery.apiVersions(serverAddress: "")
        case "/openapi/v3": return external.openAPIIndex(index())
        default: break
        }
        if let found = groups.version(at: path.dropFirst()) {
            return Discovery.resourceList(found, registry)
        }
        let name = String(path.dropFirst("/apis/".count))
        guard path.hasPrefix("/apis/"), !name.isEmpty,
            var group: JSONObject = entry(name, .json, external)?.objectValue
        else { return nil }
        group.prepend("apiVersion", "v1")
        group.prepend("kind", "APIGroup")
        return .object(group)
    }

    private mutating func groupList(_ request: DocumentRequest, _ external: AggregatedDiscovery)
        -> Bytes
    {
        let form: DocumentRequest.Form = request.form
        let names: [String] =
            request.path == "/api" ? [""] : external.order(groups.names).filter { !$0.isEmpty }
        let shared: Set<String> = Set(external.apis.map(\.group))
        var out: Bytes = Discovery.emptyGroupList(isDetailed: form == .aggregated).bytes()
        out.removeLast("]}".count)
        for (index, name) in names.enumerated() {
            if index > 0 { out.append(UInt8(ascii: ",")) }
            let isLocal: Bool = !shared.contains(name)
            let known: Bytes? = isLocal ? groups.byName[name]?.entries[form] : nil
            let bytes: Bytes = known ?? entry(name, form, external)?.bytes() ?? []
            if isLocal { groups.byName[name]?.entries[form] = bytes }
            out += bytes
        }
        return out + "]}".utf8
    }

    /// A group as the list of groups has it; nil if it has no version.
    private func entry(
        _ name: String, _ form: DocumentRequest.Form, _ external: AggregatedDiscovery
    )
        -> JSON?
    {
        let isDetailed: Bool = form == .aggregated
        let local: [JSON] = groups.versions(of: name).map {
            Discovery.version($0, isDetailed: isDetailed)
        }
        let versions: [JSON] = external.versions(of: name, local: local, isDetailed: isDetailed)
        guard let preferred: JSON = versions.first else { return nil }
        if isDetailed {
            return ["metadata": ["name": .string(name)], "versions": .array(versions)]
        }
        return ["name": .string(name), "versions": .array(versions), "preferredVersion": preferred]
    }

    /// `/openapi/v3`: the documents with hashes, so that clients may keep them.
    private mutating func index() -> JSON {
        var paths: JSON = [:]
        for version in groups.allVersions where version.group != UsageKinds.group {
            let url: String = "\(Self.openAPIPrefix)\(version.path)?hash=\(hash(version))"
            paths[version.path] = ["serverRelativeURL": .string(url)]
        }
        return ["paths": paths]
    }

    /// Changes with a version 3 document. Custom schemas are large, so they are not decoded for it.
    private mutating func hash(_ version: Discovery.GroupVersion) -> String {
        let builtIn: [ResourceKind] = version.kinds.filter { $0.custom == nil }
        let key: String = builtIn.isEmpty ? "" : version.path
        let base: String =
            builtInHashes[key]
            ?? PublishedDocument.hash(OpenAPI(.v3, kinds: builtIn).document.bytes() + [0x0a])
        builtInHashes[key] = base
        let custom: [String] = version.fingerprints
        return custom.isEmpty ? base : PublishedDocument.hash(Bytes((base + custom.joined()).utf8))
    }

    private var paths: JSON {
        var paths: Set<String> = [
            "/api", "/api/v1", "/apis", "/healthz", "/livez", "/metrics", "/openapi/v2",
            "/openapi/v3", "/readyz", "/version",
        ]
        for version in groups.allVersions where !version.group.isEmpty {
            paths.formUnion(["/apis/" + version.group, "/" + version.path])
        }
        return ["paths": .array(paths.sorted().map(JSON.string))]
    }
}
