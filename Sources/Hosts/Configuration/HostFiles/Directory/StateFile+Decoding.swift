import Basics
import Documents

extension StateFile where Value: Decodable {
    /// Reads a value's JSON form. With `formatMax`, it must have a `format` of at most that.
    package init(decoding path: String, formatMax: Int64? = nil) {
        self.init(path) { bytes in
            if let formatMax { _ = try Self.json(bytes, formatMax: formatMax) }
            return try JoinCoding.decode(bytes)
        }
    }
}
