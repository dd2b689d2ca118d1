package import Basics
import Crypto

/// A piece of a file, or the listing of a directory, at its place in a pack.
package struct Blob: Codable, Sendable, Hashable {
    package enum Kind: String, Codable, Sendable {
        case data, tree
    }

    private enum CodingKeys: String, CodingKey {
        case id, type, offset, length
        case plainLength = "uncompressed_length"
    }

    /// The SHA-256 of its content.
    package let id: String
    package let type: Kind
    package let offset: UInt32
    package let length: UInt32
    /// Set if it is compressed.
    let plainLength: UInt32?

    /// Identifies the content wherever it is stored, as `restic list blobs` prints it.
    package var name: String { "\(type.rawValue) \(id)" }
    /// The length of its content. Encryption adds 32 bytes.
    package var bytes: Int { plainLength.map { Int($0) } ?? max(0, Int(length) - 32) }
}

/// The content of a file in `index`, which tells restic where each blob is.
package struct PackIndex: Codable, Sendable {
    package struct Entry: Codable, Sendable {
        package let id: String
        package let blobs: [Blob]

        package init(id: String, blobs: [Blob]) { (self.id, self.blobs) = (id, blobs) }
    }

    package let packs: [Entry]?

    package init(_ packs: [Entry]) { self.packs = packs }
}

/// A file in `data`: encrypted blobs, an encrypted header that lists them, and the header's length.
///
/// An entry of the header is a byte (1 for a tree, plus 2 if compressed), the blob's length, its
/// plain length if it is compressed, and its id. Numbers have four bytes, the lowest first.
package struct Pack {
    /// A blob that is known to be intact, still encrypted.
    package struct Piece {
        let type: Blob.Kind
        let sum: Bytes
        let message: ArraySlice<UInt8>
        let plainLength: UInt32?

        package init(
            _ type: Blob.Kind, content: Bytes, message: ArraySlice<UInt8>, isCompressed: Bool
        ) {
            (self.type, sum, self.message) = (type, Bytes(SHA256.hash(data: content)), message)
            plainLength = isCompressed ? UInt32(clamping: content.count) : nil
        }
    }

    package let bytes: Bytes
    private let key: MasterKey

    package init(_ bytes: Bytes, key: MasterKey) { (self.bytes, self.key) = (bytes, key) }

    /// Makes a new pack. The pieces are copied as they are, and only the header is encrypted.
    package init(of pieces: [Piece], key: MasterKey) throws {
        var (body, header): (Bytes, Bytes) = ([], [])
        for piece in pieces {
            body += piece.message
            header.append((piece.type == .tree ? 1 : 0) + (piece.plainLength == nil ? 0 : 2))
            header += Self.encode(UInt32(clamping: piece.message.count))
            header += (piece.plainLength.map(Self.encode) ?? []) + piece.sum
        }
        let sealed: Bytes = try key.seal(header)
        self.init(body + sealed + Self.encode(UInt32(clamping: sealed.count)), key: key)
    }

    /// The blobs that the header lists; nil if the header is damaged.
    package func header() throws -> [Blob]? {
        let length = Int(Self.number(bytes.suffix(4)))
        guard var rest = try key.open(bytes.dropLast(4).suffix(length))?[...] else { return nil }
        var (blobs, offset): ([Blob], UInt32) = ([], 0)
        while let flags: UInt8 = rest.popFirst() {
            let size: Int = flags < 2 ? 36 : 40
            guard flags < 4, rest.count >= size else { return nil }
            let blob = Blob(
                id: Bytes(rest.prefix(size).suffix(32)).hex, type: flags & 1 == 0 ? .data : .tree,
                offset: offset, length: Self.number(rest),
                plainLength: flags < 2 ? nil : Self.number(rest.dropFirst(4)))
            blobs.append(blob)
            offset &+= blob.length
            rest.removeFirst(size)
        }
        return blobs
    }

    /// Returns nil unless the blob decrypts to the content that its id names.
    package func piece(_ blob: Blob) throws -> Piece? {
        let message: ArraySlice<UInt8> = bytes.dropFirst(Int(blob.offset)).prefix(Int(blob.length))
        let isCompressed: Bool = blob.plainLength != nil
        guard let plain: Bytes = try key.open(message),
            let content = isCompressed ? MasterKey.expand(plain, expecting: blob.bytes) : plain
        else { return nil }
        let piece = Piece(blob.type, content: content, message: message, isCompressed: isCompressed)
        return piece.sum.hex == blob.id ? piece : nil
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        bytes.prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }

    private static func encode(_ number: UInt32) -> Bytes {
        (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
    }
}
