package import Basics
import Documents

extension ProtobufEnvelope {
    /// What follows the message: an empty content encoding and content type.
    package static let end: Bytes = [0x1a, 0, 0x22, 0]

    /// What precedes a message of this size, with room for `reserving` more bytes.
    package static func start(apiVersion: String, kind: String, size: Int, reserving: Int = 0)
        -> Bytes
    {
        var writer = ProtobufWriter(bytes: magic, reserving: reserving + 96)
        writer.message(1) {
            $0.string(1, apiVersion)
            $0.string(2, kind)
        }
        writer.beginElement(2, count: size)
        return writer.bytes
    }

    /// A message in its envelope.
    package static func wrap(_ message: Bytes, apiVersion: String, kind: String) -> Bytes {
        var out: Bytes = start(
            apiVersion: apiVersion, kind: kind, size: message.count, reserving: message.count)
        out += message
        out += end
        return out
    }

    /// Appends the same as a frame of a watch: a big-endian length and a `WatchEvent`.
    package static func appendEvent(
        _ type: String, _ message: Bytes, apiVersion: String, kind: String, to out: inout Bytes
    ) {
        beginEvent(type, messageBytes: message.count, apiVersion: apiVersion, kind: kind, in: &out)
        out += message
        out += end
    }

    /// Appends what precedes the message in such a frame. `end` follows the message.
    package static func beginEvent(
        _ type: String, messageBytes: Int, apiVersion: String, kind: String, in out: inout Bytes
    ) {
        let start: Bytes = start(apiVersion: apiVersion, kind: kind, size: messageBytes)
        let size: Int = start.count + messageBytes + end.count
        var event = ProtobufWriter()
        event.string(1, type)
        event.beginElement(2, count: ProtobufWriter.elementBytes(size))
        event.beginElement(1, count: size)
        for shift in [24, 16, 8, 0] {
            out.append(UInt8(truncatingIfNeeded: (event.count + size) >> shift))
        }
        out += event.bytes
        out += start
    }
}
