import NIOCore

/// The pauses of a request or handshake that waits for a Secret or an address: 5 s in all.
struct SecretWait: Sendable {
    private static let pausesMax: Int = 10

    private var pauses: Int = 0

    /// Nil when the time is up.
    mutating func next() -> TimeAmount? {
        guard pauses < Self.pausesMax else { return nil }
        defer { pauses += 1 }
        return .milliseconds(5 << pauses)
    }
}
