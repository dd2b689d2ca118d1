public import Basics

/// Names a write that a follower forwarded, so that the follower finds it in the log even if the
/// leader's answer is lost. Applying does not look at it.
public struct CommandOrigin: Sendable, Hashable {
    static let bytes: Int = 24
    private static let start: Int = Command.stamp.upperBound

    public var member: UInt64
    /// Of the member's request.
    public var number: UInt64
    /// The only term in which the command may enter the log.
    public var term: UInt64

    public init(member: UInt64, number: UInt64, term: UInt64) {
        self.member = member
        self.number = number
        self.term = term
    }

    /// The origin of an encoded command; nil if it names none.
    public init?(of payload: Bytes) {
        guard payload.count >= Self.start + Self.bytes, payload[0] == Command.versionWithOrigin
        else { return nil }
        func word(_ position: Int) -> UInt64 {
            let first: Int = Self.start + 8 * position
            return payload[first..<first + 8].reversed().reduce(0) { $0 << 8 | UInt64($1) }
        }
        self.init(member: word(0), number: word(1), term: word(2))
    }

    /// The encoded command with this origin. An empty one, which no leader takes, stays empty.
    public func added(to payload: Bytes) -> Bytes {
        guard payload.count >= Self.start else { return payload }
        precondition(payload[0] == Command.version, "the command has an origin already")
        var writer = ByteWriter(reserving: payload.count + Self.bytes)
        writer.write(Command.versionWithOrigin)
        for byte in payload[1..<Self.start] { writer.write(byte) }
        for word in [member, number, term] { writer.writeLittleEndian(word) }
        return writer.bytes + payload[Self.start...]
    }

    /// The encoded command without an origin.
    public static func removed(from payload: Bytes) -> Bytes {
        guard CommandOrigin(of: payload) != nil else { return payload }
        var plain: Bytes = payload
        plain[0] = Command.version
        plain.removeSubrange(start..<start + bytes)
        return plain
    }
}
