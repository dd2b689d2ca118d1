/// What can follow a `KeyPrefix` in a key. Keys are listed in the order of these bytes.
public protocol KeyID: Sendable {
    var idBytes: [UInt8] { get }
    /// Nil if no value of this type has these bytes.
    init?(idBytes: [UInt8])
}

extension String: KeyID {
    public var idBytes: [UInt8] { Array(utf8) }
    public init?(idBytes: [UInt8]) { self.init(validating: idBytes, as: UTF8.self) }
}

extension Array: KeyID where Element == UInt8 {
    public var idBytes: [UInt8] { self }
    public init?(idBytes: [UInt8]) { self = idBytes }
}

/// A number has 19 decimal digits, so that keys sort in its order and stay readable. A negative
/// one is a minus sign and its distance from the lowest number.
extension Int64: KeyID {
    public var idBytes: [UInt8] {
        let digits = Array(String(self < 0 ? self - .min : self).utf8)
        let zeros = Array(repeating: UInt8(ascii: "0"), count: 19 - digits.count)
        return (self < 0 ? [UInt8(ascii: "-")] : []) + zeros + digits
    }

    public init?(idBytes: [UInt8]) {
        guard let digits = Int64(String(decoding: idBytes.suffix(19), as: UTF8.self)), digits >= 0
        else { return nil }
        self = idBytes.count > 19 ? digits + .min : digits
        guard self.idBytes == idBytes else { return nil }
    }
}

extension Int: KeyID {
    public var idBytes: [UInt8] { Int64(self).idBytes }

    public init?(idBytes: [UInt8]) {
        guard let number = Int64(idBytes: idBytes) else { return nil }
        self.init(exactly: number)
    }
}
