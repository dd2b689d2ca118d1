public import Basics
public import Documents
import Objects

/// Why a value from kube-apiserver's etcd is not taken over.
public struct MigrationError: Error, Sendable, CustomStringConvertible {
    public let description: String

    init(_ description: String) { self.description = description }
}

/// Reads the values that kube-apiserver stores in etcd.
public enum UpstreamValue {
    /// The provider that encrypted the value, such as `aescbc`; nil if it is not encrypted.
    public static func provider(of value: Bytes) -> String? {
        let prefix = Bytes("k8s:enc:".utf8)
        guard value.hasPrefix(prefix) else { return nil }
        let name = value.dropFirst(prefix.count).prefix(16).prefix { $0 != UInt8(ascii: ":") }
        return Bytes(name).readable
    }

    /// The object in a protobuf or JSON value, in the API version that it was stored in.
    public static func decode(_ value: Bytes) throws(MigrationError) -> JSON {
        if let provider = provider(of: value) { throw MigrationError("encrypted by \(provider)") }
        guard value.hasPrefix(ProtobufEnvelope.magic) else {
            guard let json = try? JSON.parse(value), json["kind"]?.stringValue != nil,
                json["apiVersion"]?.stringValue != nil
            else { throw MigrationError("not an object in protobuf or JSON") }
            return json
        }
        guard let envelope = try? ProtobufEnvelope(value) else {
            throw MigrationError("damaged protobuf")
        }
        let version: String = sameSchema[envelope.apiVersion] ?? envelope.apiVersion
        do {
            return try RequestBody.decode(
                contentType: "application/vnd.kubernetes.protobuf",
                version == envelope.apiVersion ? value : rewrapped(value, envelope, as: version),
                apiVersion: version, kind: envelope.kind, fieldValidation: .ignore
            ).json
        } catch {
            throw MigrationError("unreadable as \(envelope.apiVersion): \(error.message)")
        }
    }

    /// Beta versions that are still stored, and differ from their successors only in name.
    static let sameSchema: [String: String] = [
        "apiregistration.k8s.io/v1beta1": "apiregistration.k8s.io/v1", "batch/v1beta1": "batch/v1",
    ]

    private static func rewrapped(_ value: Bytes, _ envelope: ProtobufEnvelope, as version: String)
        -> Bytes
    {
        func field(_ number: UInt8, _ content: Bytes) -> Bytes {
            var writer = ByteWriter()
            writer.write(number << 3 | 2)
            writer.writeVarint(UInt64(content.count))
            return writer.bytes + content
        }
        let type: Bytes = field(1, Bytes(version.utf8)) + field(2, Bytes(envelope.kind.utf8))
        return ProtobufEnvelope.magic + field(1, type) + field(2, Bytes(value[envelope.raw]))
    }
}
