import Basics
import Documents
import HTTP
import Identity

/// The headers that say who makes a request.
extension HTTPHeaders {
    private static let protocolHeader: String = "sec-websocket-protocol"
    /// Browsers cannot set headers on a WebSocket, so they send the token as a subprotocol.
    private static let tokenProtocol: String = "base64url.bearer.authorization.k8s.io."
    private static let extraPrefix: String = "impersonate-extra-"

    var bearerToken: String? {
        if let value = first("authorization"),
            value.hasPrefix("Bearer ") || value.prefix(7).lowercased() == "bearer "
        {
            return String(value.dropFirst(7))
        }
        guard let offer = subprotocols.first(where: { $0.hasPrefix(Self.tokenProtocol) }) else {
            return nil
        }
        let encoded = String(offer.dropFirst(Self.tokenProtocol.count))
        return String(decoding: Base64URL.decode(encoded) ?? [], as: UTF8.self)
    }

    var impersonatedUser: UserInfo? {
        guard contains(where: { $0.name.hasPrefix("impersonate-") }) else { return nil }
        var user = UserInfo(name: first("impersonate-user") ?? "", groups: all("impersonate-group"))
        if let uid = first("impersonate-uid") { user.uid = uid }
        for field in self where field.name.hasPrefix(Self.extraPrefix) {
            let key: String = PercentCoding.decode(field.name.dropFirst(Self.extraPrefix.count))
            user.extra[key, default: []].append(field.value)
        }
        return user
    }

    /// Keeps credentials from the pods and servers to which requests are proxied.
    mutating func removeCredentials() {
        for field in fields
        where field.name == "authorization" || field.name.hasPrefix("impersonate-") {
            remove(field.name)
        }
        let offers: [Substring] = subprotocols
        let kept: [Substring] = offers.filter { !$0.hasPrefix(Self.tokenProtocol) }
        guard kept.count < offers.count else { return }
        self[Self.protocolHeader] = kept.isEmpty ? nil : kept.joined(separator: ", ")
    }

    var subprotocols: [Substring] { items(Self.protocolHeader) }

    /// The items of a header that is a list of words.
    func items(_ name: String) -> [Substring] {
        all(name).flatMap { $0.split(whereSeparator: { $0 == "," || $0 == " " }) }
    }
}
