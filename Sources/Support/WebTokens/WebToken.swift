package import Basics
package import Documents

/// A JSON Web Token in compact form, not yet verified.
package struct WebToken: Sendable {
    package let header: JSON
    package let claims: JSON
    package let signature: Bytes
    let signedContent: Bytes

    /// Nil unless the text has three parts, of which the first two are JSON objects.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(
            separator: ".", maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 3, let header = Self.object(parts[0]),
            let claims = Self.object(parts[1]), let signature = Base64URL.decode(parts[2])
        else { return nil }
        self.header = header
        self.claims = claims
        self.signature = signature
        signedContent = Bytes(text.utf8.dropLast(parts[2].utf8.count + 1))
    }

    package var algorithm: String { header["alg"]?.stringValue ?? "" }
    package var keyID: String { header["kid"]?.stringValue ?? "" }

    private static func object(_ text: Substring) -> JSON? {
        guard let bytes = Base64URL.decode(text), let json = try? JSON.parse(bytes) else {
            return nil
        }
        return json.objectValue == nil ? nil : json
    }
}
