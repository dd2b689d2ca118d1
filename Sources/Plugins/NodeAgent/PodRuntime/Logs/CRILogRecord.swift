public import AgentCore
public import Basics
import Documents

/// One record of a CRI log: `TIME stdout|stderr F|P TEXT`, or a line of Docker's JSON.
public struct CRILogRecord: Sendable, Hashable {
    /// RFC 3339 with nanoseconds, as the shim wrote it.
    public var time: String
    public var stream: String
    /// The line goes on in the next record of the stream.
    public var isPartial: Bool
    public var text: Bytes

    /// Nil for a line that is no record; such lines are skipped.
    public init?(_ line: ArraySlice<UInt8>) {
        if line.first == UInt8(ascii: "{") {
            guard let json = try? JSON.parse(Bytes(line)), let log = json["log"]?.stringValue
            else { return nil }
            time = json["time"]?.stringValue ?? ""
            stream = json["stream"] == "stderr" ? "stderr" : "stdout"
            isPartial = log.utf8.last != UInt8(ascii: "\n")
            text = Bytes(log.utf8.dropLast(isPartial ? 0 : 1))
            return
        }
        let space = UInt8(ascii: " ")
        guard let timeEnd = line.firstIndex(of: space),
            let streamEnd = line[(timeEnd + 1)...].firstIndex(of: space),
            let tagEnd = line[(streamEnd + 1)...].firstIndex(of: space)
        else { return nil }
        stream = String(decoding: line[(timeEnd + 1)..<streamEnd], as: UTF8.self)
        guard stream == "stdout" || stream == "stderr" else { return nil }
        // Tags may be followed by others after a colon.
        switch line[streamEnd + 1] {
        case UInt8(ascii: "F"): isPartial = false
        case UInt8(ascii: "P"): isPartial = true
        default: return nil
        }
        time = String(decoding: line[..<timeEnd], as: UTF8.self)
        text = Bytes(line[(tagEnd + 1)...])
    }
}

/// What `kubectl logs` asks for.
public struct LogOptions: Sendable, Hashable {
    public var isFollowing = false
    public var isPrevious = false
    public var hasTimestamps = false
    public var tailLines: Int64?
    public var limitBytes: Int64?
    /// Records before this are left out.
    public var since: WallTime?

    public init() {}

    /// Reads a query; the message of the failure is for the client.
    public init(query: String, now: WallTime) throws(RuntimeError) {
        for part in query.split(separator: "&") {
            let pair = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let value = pair.count > 1 ? PercentCoding.decode(pair[1], plusIsSpace: true) : ""
            switch pair[0] {
            case "follow": isFollowing = value == "true" || value == "1"
            case "previous": isPrevious = value == "true" || value == "1"
            case "timestamps": hasTimestamps = value == "true" || value == "1"
            case "tailLines": tailLines = try Self.number("tailLines", value, least: 0)
            case "limitBytes": limitBytes = try Self.number("limitBytes", value, least: 1)
            case "sinceSeconds":
                let seconds = try Self.number("sinceSeconds", value, least: 1)
                since = WallTime(microseconds: now.microseconds - seconds * 1_000_000)
            case "sinceTime":
                guard let time = WallTime(rfc3339: value) else {
                    throw RuntimeError("BadRequest", "invalid sinceTime \"\(value)\"")
                }
                since = time
            default: break
            }
        }
    }

    private static func number(
        _ name: String, _ text: String, least: Int64
    ) throws(RuntimeError) -> Int64 {
        guard let number = Int64(text), number >= least, number < Int64.max / 1_000_000 else {
            throw RuntimeError("BadRequest", "invalid \(name) \"\(text)\"")
        }
        return number
    }
}
