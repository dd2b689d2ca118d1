package import Basics
import HTTP

/// All that a request chooses about a discovery or OpenAPI document.
package struct DocumentRequest: Sendable, Hashable {
    package enum Form: String, Sendable {
        case json = "application/json"
        /// Only for `/api` and `/apis`.
        case aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
        /// Only for `/openapi/v2`.
        case protobuf = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
    }

    let path: String
    let form: Form
    let acceptsGzip: Bool

    package init(_ path: String, form: Form = .json, acceptsGzip: Bool = false) {
        self.path = path
        self.form = form
        self.acceptsGzip = acceptsGzip
    }
}

/// A discovery or OpenAPI document as it is sent.
package struct PublishedDocument: Sendable, Equatable {
    package let body: Bytes
    let isGzip: Bool
    /// With its quotes. It depends only on the plain text.
    package let etag: String
    /// The `hash` in the URL of a version 3 document.
    var urlHash: String?

    init(_ pieces: [BodyPiece], gzip: Bool) {
        body = BodyPiece.join(pieces, gzip: gzip)
        isGzip = gzip
        var summary = ByteWriter()
        for piece in pieces {
            summary.writeLittleEndian(UInt64(piece.length) << 32 | UInt64(piece.checksum))
        }
        etag = "\"\(Self.hash(summary.bytes))\""
    }

    static func hash(_ bytes: Bytes) -> String {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        let text = String(hash, radix: 16, uppercase: true)
        return String(repeating: "0", count: 16 - text.count) + text
    }
}
