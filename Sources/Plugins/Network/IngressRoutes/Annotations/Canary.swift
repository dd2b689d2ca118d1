package import struct HTTP.HTTPHeaders

/// Which requests a canary Ingress takes from the route with the same host and path.
package struct Canary: Sendable {
    package let share: Double
    private let header: String?
    private let headerValue: String?
    private let cookie: String?

    init?(_ reader: inout AnnotationReader) {
        guard reader.flag("canary") == true else { return nil }
        let total: Int = reader.number("canary-weight-total", from: 1) ?? 100
        share = Double(reader.number("canary-weight") ?? 0) / Double(total)
        header = reader.text("canary-by-header")?.lowercased()
        headerValue = reader.text("canary-by-header-value")
        cookie = reader.text("canary-by-cookie")
    }

    /// Whether the client asks for the canary or against it; nil leaves it to `share`.
    package func isRequested(by headers: HTTPHeaders) -> Bool? {
        let words: [String: Bool] = ["always": true, "never": false]
        let headerWords: [String: Bool] = headerValue.map { [$0: true] } ?? words
        return header.flatMap { headers[$0] }.flatMap { headerWords[$0] }
            ?? cookie.flatMap { headers.cookies($0).first }.flatMap { words[$0] }
    }
}
