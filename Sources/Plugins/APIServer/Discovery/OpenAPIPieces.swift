import Basics
import Documents
import HTTP
import Objects

/// Assembles OpenAPI documents from the encoded paths and schemas of each kind, which it keeps.
struct OpenAPIPieces: Sendable {
    private struct Style: Sendable, Hashable {
        let version: OpenAPI.Version
        let isProtobuf: Bool
        let isGzip: Bool

        func literal(_ bytes: some Sequence<UInt8>) -> BodyPiece {
            BodyPiece(Bytes(bytes), gzip: isGzip)
        }
    }

    private struct Slot: Sendable, Hashable {
        let style: Style
        let section: SwaggerProtobuf.Section
        /// Tells the pieces of one owner apart.
        let names: [String]
    }

    private let bytesMax: Int
    /// By the fingerprint of a definition; the built-in pieces are under the empty one.
    private var pieces: [String: [Slot: BodyPiece]] = [:]
    private(set) var byteCount: Int = 0
    /// How many pieces were encoded so far.
    private(set) var encodings: Int = 0

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    mutating func forget(_ fingerprint: String) {
        for (_, piece) in pieces.removeValue(forKey: fingerprint) ?? [:] {
            byteCount -= piece.bytes.count
        }
    }

    /// Has the same content as `api.document`.
    mutating func document(_ api: OpenAPI, _ request: DocumentRequest) -> PublishedDocument {
        let style = Style(
            version: api.version, isProtobuf: request.form == .protobuf, isGzip: request.acceptsGzip
        )
        let paths: [BodyPiece] = api.kinds.map { kind in
            let slot = Slot(style: style, section: .paths, names: [kind.apiVersion, kind.plural])
            return piece(of: kind, slot) { api.paths(of: [kind]) }
        }
        let shared = Slot(style: style, section: .definitions, names: api.builtInRoots)
        var schemas: [BodyPiece] = [piece(of: nil, shared) { .object(api.builtInSchemas) }]
        for (kind, names) in api.customNames {
            let slot = Slot(style: style, section: .definitions, names: names)
            schemas.append(piece(of: kind, slot) { .object(api.customSchemas(kind, named: names)) })
        }
        let frame = style.isProtobuf ? Self.protobuf : Self.json
        return PublishedDocument(frame(api.head, paths, schemas, style), gzip: style.isGzip)
    }

    private mutating func piece(of kind: ResourceKind?, _ slot: Slot, _ members: () -> JSON)
        -> BodyPiece
    {
        let owner: String = kind?.custom?.fingerprint ?? ""
        if let known: BodyPiece = pieces[owner]?[slot] { return known }
        let made: BodyPiece =
            slot.style.isProtobuf
            ? slot.style.literal(slot.section.entries(members()))
            : slot.style.literal(members().bytes().dropFirst().dropLast())
        encodings += 1
        pieces[owner, default: [:]][slot] = made
        byteCount += made.bytes.count
        // Not the oldest: then a document above the limit would never find one of its pieces.
        while byteCount > bytesMax, let other: String = pieces.keys.first { forget(other) }
        return made
    }

    private static func json(
        _ head: JSON, _ paths: [BodyPiece], _ schemas: [BodyPiece], _ style: Style
    ) -> [BodyPiece] {
        let comma: BodyPiece = style.literal(",".utf8)
        let (middle, end): (String, String) =
            style.version == .v2
            ? (#"},"definitions":{"#, "}}\n") : (#"},"components":{"schemas":{"#, "}}}\n")
        var all: [BodyPiece] = [style.literal(head.bytes().dropLast() + #","paths":{"#.utf8)]
        for (members, closing) in [(paths, middle), (schemas, end)] {
            all += members.filter { $0.length > 0 }.flatMap { [comma, $0] }.dropFirst()
            all.append(style.literal(closing.utf8))
        }
        return all
    }

    private static func protobuf(
        _ head: JSON, _ paths: [BodyPiece], _ schemas: [BodyPiece], _ style: Style
    ) -> [BodyPiece] {
        var all: [BodyPiece] = [style.literal(SwaggerProtobuf.head(head))]
        for (section, entries) in [(SwaggerProtobuf.Section.paths, paths), (.definitions, schemas)]
        {
            let length: Int = entries.reduce(0) { $0 + $1.length }
            all += [style.literal(section.opening(byteCount: length))] + entries
        }
        return all
    }
}
