import Basics
import HTTP

/// The headers that follow a request through proxies. Any client can set them, so they serve the
/// audit log and decide nothing.
extension HTTPHeaders {
    private static let auditIDBytesMax: Int = 256
    private static let forwardedAddressesMax: Int = 32

    /// Nil unless it is short and printable.
    var auditID: String? {
        get {
            guard let id: String = first("audit-id"), !id.isEmpty,
                id.utf8.count <= Self.auditIDBytesMax,
                id.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7f })
            else { return nil }
            return id
        }
        set { self["audit-id"] = newValue }
    }

    /// The valid addresses of `X-Forwarded-For`, then that of `X-Real-IP` if it is another. A long
    /// list loses its start, because proxies write at its end.
    var forwardedAddresses: [String] {
        var addresses: [IPAddress] = items("x-forwarded-for").suffix(Self.forwardedAddressesMax)
            .compactMap { IPAddress(String($0)) }
        if let real = first("x-real-ip").flatMap({ IPAddress($0) }), !addresses.contains(real) {
            addresses.append(real)
        }
        return addresses.map(\.description)
    }

    /// Tells the next server who sent the request. Many read only one field of this name.
    mutating func addForwardedAddress(_ address: String?) {
        guard let address else { return }
        set("x-forwarded-for", (all("x-forwarded-for") + [address]).joined(separator: ", "))
    }
}
