import Glibc

/// The value of a `Date` header (RFC 9110, 5.6.7).
package func httpDate(seconds: Int) -> String {
    var (time, parts) = unsafe (seconds, tm())
    _ = unsafe gmtime_r(&time, &parts)
    var text: [CChar] = Array(repeating: 0, count: 40)
    // The process never leaves the C locale, whose names these are.
    let length: Int = unsafe strftime(&text, text.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
    return String(decoding: text[..<length].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
}
