package import Basics

/// The ways in which backends may read the path of a request.
struct RequestPath {
    private static var percent: UInt8 { 0x25 }
    private static var dot: UInt8 { 0x2e }
    private static var backslash: UInt8 { 0x5c }

    /// With escapes decoded, slashes merged and dot segments resolved. Rules match this.
    let normal: Bytes
    /// With repeated slashes and needless escapes kept, as a backend that routes by the raw path
    /// reads it. Nil if that is `normal`.
    private(set) var literal: Bytes?
    /// Whether backends read it in so many ways that only `normal` may be forwarded: it has dot
    /// segments or backslashes, or starts like a URL without a scheme.
    private(set) var needsNormalForm: Bool = false

    /// Nil for a bad escape, NUL, a path above the root, or a `..` that only some servers resolve.
    init?(_ path: Bytes) {
        var previous: UInt8 = 0
        let isNormal: Bool = path.allSatisfy { byte in
            defer { previous = byte }
            if previous == .slash, byte == .slash || byte == Self.dot { return false }
            return byte != Self.percent && byte != Self.backslash
        }
        if isNormal {
            normal = path
            return
        }
        guard let decoded = PercentCoding.decodeStrictly(path), !decoded.contains(0) else {
            return nil
        }
        var segments: [ArraySlice<UInt8>] = []
        var (isDirectory, hasDots): (Bool, Bool) = (true, false)
        for segment in decoded.split(separator: .slash, omittingEmptySubsequences: false) {
            isDirectory = segment.count <= 2 && segment.allSatisfy { $0 == Self.dot }
            hasDots = hasDots || isDirectory && !segment.isEmpty
            if !isDirectory {
                if Self.hidesParent(segment) { return nil }
                segments.append(segment)
            } else if segment.count == 2, segments.popLast() == nil {
                return nil
            }
        }
        if isDirectory { segments.append([]) }
        var result: Bytes = [.slash]
        result.append(contentsOf: segments.joined(separator: [UInt8.slash]))
        normal = result
        needsNormalForm =
            hasDots || path.contains(Self.backslash) || path.starts(with: [UInt8.slash, .slash])
        let raw: Bytes = Self.decodingNeededEscapes(path)
        if !needsNormalForm, raw != result { literal = raw }
    }

    /// The text of a normalized path, with only the escapes that it needs.
    static func encoded(_ path: Bytes) -> String { PercentCoding.encode(path, keeping: isPlain) }

    /// RFC 3986, 3.3.
    private static func isPlain(_ byte: UInt8) -> Bool {
        PercentCoding.isUnreserved(byte) || "/!$&'()*+,;=:@".utf8.contains(byte)
    }

    /// Java servlet containers cut a segment at `;`, and other servers split it at a backslash.
    static func hidesParent(_ segment: ArraySlice<UInt8>) -> Bool {
        segment.split(separator: backslash).contains { part in
            part.prefix { $0 != UInt8(ascii: ";") }.elementsEqual([dot, dot])
        }
    }

    /// The escapes must be valid.
    private static func decodingNeededEscapes(_ path: Bytes) -> Bytes {
        var result: Bytes = []
        var rest: ArraySlice<UInt8> = path[...]
        while let byte = rest.popFirst() {
            if byte == percent, let high = rest.first?.hexValue,
                let low = rest.dropFirst().first?.hexValue, !isPlain(high << 4 | low)
            {
                result.append(high << 4 | low)
                rest = rest.dropFirst(2)
            } else {
                result.append(byte)
            }
        }
        return result
    }
}

/// The form in which paths are matched; nil for an invalid one.
package func normalizedPath(_ path: Bytes) -> Bytes? { RequestPath(path)?.normal }
