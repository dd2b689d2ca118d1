import Basics
package import Documents
import HTTP
import Logging
package import Objects
import WebTokens

/// The server's part of a browser's authorization code flow with PKCE. It keeps no state, so each
/// step may reach another server.
extension SignInService {
    private var client: (provider: Provider, id: String)? {
        let wanted: String? = flags.values["dashboard-oidc-client-id"]
        for issuer in authentication.issuers {
            if let id = issuer.rules.audiences.first(where: { $0 == wanted ?? $0 }) {
                return (issuer.provider, id)
            }
        }
        return nil
    }

    func checkDashboardFlags() throws(ConfigurationError) {
        if let name = flags.values.keys.sorted().first(where: { $0.hasPrefix("dashboard-") }),
            client == nil
        {
            throw flags[name].fault("needs an OIDC issuer with the client ID among its audiences")
        }
        _ = try secret()
    }

    private func secret() throws(ConfigurationError) -> String? {
        guard let path = flags.values["dashboard-oidc-client-secret-file"] else { return nil }
        return String(
            decoding: try Setting.readText(path).utf8.prefix { $0 >= 0x20 }, as: UTF8.self)
    }

    /// Where the browser signs in, and as which client. Empty without a provider, and without the
    /// `url` until the provider has answered.
    package var browserSettings: JSON {
        guard let (provider, id) = client else { return [:] }
        let scopes: [String] =
            flags["dashboard-oidc-scopes"].exists
            ? flags.list("dashboard-oidc-scopes") : ["email", "profile"]
        var json: JSON = ["issuer": .string(provider.address.issuer), "clientID": .string(id)]
        json["scope"] = .string(
            (["openid"] + scopes.filter { $0 != "openid" }).joined(separator: " "))
        json["url"] = provider.published?.authorizationURL.map(JSON.string)
        return json
    }

    /// Trades a `code` with its `verifier`, `nonce` and `redirect`, or a `refreshToken`, for a
    /// `token` that the API accepts, its lifetime in `seconds`, and perhaps a `refreshToken`.
    package func redeem(_ grant: JSON) async throws(APIError) -> JSON {
        guard let (provider, id) = client else { throw .unknownPath }
        guard let published = provider.published, let server = published.tokenServer else {
            throw .serviceUnavailable("the identity provider cannot be reached")
        }
        func text(_ key: String) -> String { grant[key]?.stringValue ?? "" }
        let isRefresh: Bool = !text("refreshToken").isEmpty
        var form: [String: String] = ["grant_type": "refresh_token"]
        form["refresh_token"] = text("refreshToken")
        if !isRefresh {
            form = ["grant_type": "authorization_code", "code": text("code")]
            form["code_verifier"] = text("verifier")
            form["redirect_uri"] = text("redirect")
        }
        form["client_id"] = id
        var headers: HTTPHeaders = ["content-type": "application/x-www-form-urlencoded"]
        let secret: String?
        do { secret = try self.secret() } catch {
            log.warning("dashboard sign-in: \(error)")
            throw .internalError("the dashboard's client secret cannot be read")
        }
        if published.takesSecretInForm {
            form["client_secret"] = secret
        } else if let secret {
            let pair: String = PercentCoding.encode(id) + ":" + PercentCoding.encode(secret)
            headers.add("authorization", "Basic " + Base64.encode(Bytes(pair.utf8)))
        }
        let body: String = form.map { "\($0)=\(PercentCoding.encode($1))" }.joined(separator: "&")
        let answer: JSON
        do { answer = try await server.call(body: Bytes(body.utf8), headers: headers) } catch {
            throw Self.unauthorized("the provider gave no token: \(error)")
        }
        return try await session(answer, nonce: isRefresh ? nil : text("nonce"))
    }

    private func session(_ answer: JSON, nonce: String?) async throws(APIError) -> JSON {
        let text: String = answer["id_token"]?.stringValue ?? ""
        do throws(SignInFailure) {
            guard let token = WebToken(text), try await user(ofIDToken: text) != nil else {
                throw SignInFailure("is missing or from another issuer")
            }
            if let nonce, token.claims["nonce"] != .string(nonce) {
                throw SignInFailure("belongs to another sign-in")
            }
            let left: Double =
                (token.claims["exp"]?.doubleValue ?? 0) - Double(WallTime.now().seconds)
            var json: JSON = ["token": .string(text), "seconds": .integer(Int64(saturating: left))]
            json["refreshToken"] = answer["refresh_token"]
            return json
        } catch {
            throw Self.unauthorized("the provider's ID token \(error)")
        }
    }
}
