package import AddressRecords
public import Basics
public import PluginParameters

// These are the JSON forms of the options' values that lower modules define.

extension ProxyMode: Codable {}

extension WallTime: Codable {
    public init(from decoder: any Decoder) throws {
        self.init(microseconds: try Int64(from: decoder))
    }

    public func encode(to encoder: any Encoder) throws { try microseconds.encode(to: encoder) }
}

extension AddressPool: Codable {
    package init(from decoder: any Decoder) throws { self.init(try [IPNetwork](from: decoder)) }

    package func encode(to encoder: any Encoder) throws { try ranges.encode(to: encoder) }
}

extension RegistryMirror: Codable {
    public init(from decoder: any Decoder) throws {
        let text = try String(from: decoder)
        guard let value = Self(text) else { throw rejection(400, "invalid mirror \(text)") }
        self = value
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension DNSUpstream: Codable {
    public init(from decoder: any Decoder) throws {
        let text = try String(from: decoder)
        guard let value = Self(flag: text) else { throw rejection(400, "invalid resolver \(text)") }
        self = value
    }

    public func encode(to encoder: any Encoder) throws {
        try (domain.isEmpty ? description : "\(domain)=\(description)").encode(to: encoder)
    }
}
