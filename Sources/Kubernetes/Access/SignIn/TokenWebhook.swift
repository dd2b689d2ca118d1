import Basics
import Documents
import Identity
import Views

/// Asks a server about bearer tokens with TokenReviews.
struct TokenWebhook: Sendable {
    typealias Answer = (user: UserInfo, audiences: [String])

    let server: RemoteServer
    let version: String
    let cacheMilliseconds: UInt64
    /// The audience of a token for which the server names none.
    let ownAudience: String
    private let cache: AnswerCache<Answer?> = AnswerCache()

    init(server: RemoteServer, version: String, cacheMilliseconds: UInt64, ownAudience: String) {
        self.server = server
        self.version = version
        self.cacheMilliseconds = cacheMilliseconds
        self.ownAudience = ownAudience
    }

    /// Nil if the server does not accept the token. Failures are not cached.
    func review(_ token: String, audiences: [String]) async throws(SignInFailure) -> Answer? {
        let spec: JSON = ["token": .string(token), "audiences": .array(audiences.map(JSON.string))]
        let review: JSON = [
            "apiVersion": .string("authentication.k8s.io/" + version), "kind": "TokenReview",
            "spec": spec,
        ]
        let question: Bytes = review.bytes()
        if let known: Answer? = cache.answer(to: question) { return known }
        let status = AuthenticationV1.TokenReview(try await server.call(body: question)).status
        let answer: Answer? = answer(status, audiences)
        cache.keep(answer, to: question, milliseconds: cacheMilliseconds)
        return answer
    }

    private func answer(_ status: AuthenticationV1.TokenReviewStatus, _ wanted: [String]) -> Answer?
    {
        let named: [String] = status.audiences
        let audiences: [String] = wanted.filter((named.isEmpty ? [ownAudience] : named).contains)
        guard status.authenticated, !audiences.isEmpty, let name = status.user.username.ifPresent
        else { return nil }
        var user = UserInfo(name: name, groups: status.user.groups.compactMap(\.ifPresent))
        user.uid = status.user.uid
        for member in status.user.extra {
            user.extra[member.key] = member.value.elements.compactMap(\.stringValue)
        }
        return (user, audiences)
    }
}
