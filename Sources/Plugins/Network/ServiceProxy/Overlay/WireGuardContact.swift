import Basics
import Crypto
import Documents
import HostState
package import PluginParameters

/// What a Node tells other hosts of its WireGuard device, written as `KEY:PORT`.
package struct WireGuardContact: Sendable, Hashable, CustomStringConvertible {
    package static let annotation: String = "martlet.io/wireguard"

    /// The public key in base64.
    package let key: String
    let port: UInt16

    /// Nil unless `wg` takes the key, and would print it the same way.
    package init?(_ text: String) {
        let parts = text.split(separator: ":").map(String.init)
        guard parts.count == 2, let bytes = try? Base64.decode(parts[0]).get(), bytes.count == 32,
            Base64.encode(bytes) == parts[0], let port = UInt16(parts[1]), port > 0
        else { return nil }
        (key, self.port) = (parts[0], port)
    }

    /// Nil if the private key is damaged.
    package init?(of identity: WireGuardIdentity) {
        guard let bytes = try? Base64.decode(identity.secret).get(),
            let secret = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: bytes)
        else { return nil }
        self.init("\(Base64.encode(Bytes(secret.publicKey.rawRepresentation))):\(identity.port)")
    }

    package var description: String { "\(key):\(port)" }
}

extension WireGuardIdentity {
    /// A new key, with WireGuard's usual port or, beside a VPN that has it, the next free one.
    package static func make() -> WireGuardIdentity {
        let usual: UInt16 = 51_820
        let taken = Set(HostPort.listening(inTables: ["udp", "udp6"]).map(\.number))
        return WireGuardIdentity(
            secret: Base64.encode(Bytes(Curve25519.KeyAgreement.PrivateKey().rawRepresentation)),
            port: (usual ... .max).first { !taken.contains($0) } ?? usual)
    }
}
