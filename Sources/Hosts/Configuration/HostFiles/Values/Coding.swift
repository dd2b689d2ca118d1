public import Basics
import FoundationEssentials
package import Objects

/// The JSON form of join messages and records.
public enum JoinCoding {
    public static func encode(_ value: some Encodable) throws -> Bytes {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Bytes(try encoder.encode(value))
    }

    public static func decode<Value: Decodable>(_ bytes: Bytes) throws -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(bytes))
        } catch DecodingError.keyNotFound(let key, _) {
            throw rejection(400, "the field \(key.stringValue) is missing")
        } catch DecodingError.dataCorrupted(let place), DecodingError.typeMismatch(_, let place),
            DecodingError.valueNotFound(_, let place)
        {
            let path: String = place.codingPath.map(\.stringValue).joined(separator: ".")
            throw rejection(400, path.isEmpty ? "invalid JSON" : "the field \(path) is invalid")
        }
    }
}

package func rejection(_ code: Int, _ message: String) -> APIError {
    APIError(code: code, reason: "", message: message)
}

extension IPAddress: Codable {
    public init(from decoder: any Decoder) throws {
        let text = try String(from: decoder)
        guard let value = IPAddress(text) else { throw rejection(400, "invalid address \(text)") }
        self = value
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension IPNetwork: Codable {
    public init(from decoder: any Decoder) throws {
        let text = try String(from: decoder)
        guard let value = IPNetwork(text) else { throw rejection(400, "invalid range \(text)") }
        self = value
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
