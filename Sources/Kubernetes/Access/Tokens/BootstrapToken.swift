public import Basics
import Crypto
import Documents
public import Identity
import Kinds
public import ObjectCache
public import Objects
import Views
import WebTokens

/// A token of the form `ID.SECRET` with which a kubelet first signs in. It is kept in the Secret
/// `kube-system/bootstrap-token-ID`.
public struct BootstrapToken: Sendable {
    public static let namespace: String = "kube-system"
    public static let namePrefix: String = "bootstrap-token-"
    private static let group: String = "system:bootstrappers"

    public let id: String
    /// Nil for a token that never expires. One whose date is unreadable has expired.
    public let expiry: WallTime?
    private let fields: [String: String]

    /// Nil unless the Secret has the type, the name and the fields of a token.
    public init?(_ object: Object) {
        let secret = CoreV1.Secret(object)
        guard secret.type == "bootstrap.kubernetes.io/token", object.namespace == Self.namespace
        else { return nil }
        fields = secret.data.mapValues {
            String(decoding: (try? Base64.decode($0).get()) ?? [], as: UTF8.self)
        }
        id = fields["token-id"] ?? ""
        let date: String = fields["expiration"] ?? ""
        expiry = date.isEmpty ? nil : WallTime(rfc3339: date) ?? WallTime(seconds: 0)
        guard object.name == Self.namePrefix + id, !object.isBeingDeleted,
            Self.isWellFormed("\(id).\(fields["token-secret"] ?? "")")
        else { return nil }
    }

    /// The user of a bearer token; nil unless it is a bootstrap token that may sign in now.
    public static func authenticate(_ text: String, cache: ObjectCache, now: WallTime) async
        -> UserInfo?
    {
        guard isWellFormed(text),
            let found = try? await cache.object(
                .secret, namespace: namespace, name: namePrefix + text.prefix(6), .local),
            let token = found.object.flatMap({ BootstrapToken($0) }),
            token.allows("authentication", now: now),
            // Compares hashes, so that the time taken says nothing about the secret.
            SHA256.hash(data: token.key) == SHA256.hash(data: Bytes(text.utf8.suffix(16)))
        else { return nil }
        let extra: [String] = (token.fields["auth-extra-groups"] ?? "").split(separator: ",")
            .map(String.init)
        guard extra.allSatisfy(isExtraGroup) else { return nil }
        return UserInfo(
            name: "system:bootstrap:" + token.id,
            groups: Set([group] + extra).sorted() + [UserInfo.authenticatedGroup])
    }

    /// A detached JWS by which the holder of the token recognizes the text; nil if the token may
    /// not sign now.
    public func signature(of text: String, now: WallTime) -> String? {
        guard allows("signing", now: now) else { return nil }
        return try? WebKey(.hs256, privateKey: fields["token-secret"] ?? "")
            .sign(Bytes(text.utf8), header: ["kid": .string(id)], isDetached: true)
    }

    private var key: Bytes { Bytes((fields["token-secret"] ?? "").utf8) }

    private func allows(_ usage: String, now: WallTime) -> Bool {
        fields["usage-bootstrap-" + usage] == "true" && expiry.map { now < $0 } != false
    }

    private static func isWellFormed(_ text: String) -> Bool {
        text.utf8.count == 23
            && text.utf8.enumerated().allSatisfy {
                $0.offset == 6 ? $0.element == UInt8(ascii: ".") : isPlain($0.element)
            }
    }

    /// Whoever writes a token must not choose groups such as `system:masters`.
    private static func isExtraGroup(_ name: String) -> Bool {
        let rest = Bytes(name.utf8.dropFirst(group.utf8.count + 1))
        return name.utf8.starts(with: (group + ":").utf8) && rest.count <= 256
            && rest.last.map(isPlain) == true
            && rest.allSatisfy { isPlain($0) || ":-".utf8.contains($0) }
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7a).contains(byte)
    }
}
