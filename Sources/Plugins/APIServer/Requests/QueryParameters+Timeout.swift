import Basics
import Objects

extension QueryParameters {
    /// The parameter `timeout`, rounded up; nil if it is absent or not positive. Throws 400 unless
    /// it is a duration in Go's notation, such as `1m30s`.
    func timeoutMilliseconds() throws(APIError) -> UInt64? {
        guard let text: String = self["timeout"] else { return nil }
        guard let timeout = Duration(parsing: text) else {
            throw .badRequest(
                "invalid timeout specified in the request URL: \"\(text)\" is not a duration")
        }
        guard timeout > .zero else { return nil }
        return UInt64(min((timeout + .nanoseconds(999_999)).wholeMilliseconds, 1_000_000_000_000))
    }
}
