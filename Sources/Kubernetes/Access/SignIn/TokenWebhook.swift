import Basics
import Documents
import Identity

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
        let status: JSON = try await server.call(body: question)["status"] ?? [:]
        let answer: Answer? = answer(status, audiences)
        cache.keep(answer, to: question, milliseconds: cacheMilliseconds)
        return answer
    }

    private func answer(_ status: JSON, _ wanted: [String]) -> Answer? {
        func texts(_ json: JSON?) -> [String] { json?.elements.compactMap(\.stringValue) ?? [] }
        let named: [String] = texts(status["audiences"])
        let audiences: [String] = wanted.filter((named.isEmpty ? [ownAudience] : named).contains)
        guard status["authenticated"] == true, !audiences.isEmpty, let given = status["user"],
            let name = given["username"]?.stringValue, !name.isEmpty
        else { return nil }
        var user = UserInfo(name: name, groups: texts(given["groups"]))
        user.uid = given["uid"]?.stringValue ?? ""
        for member in given["extra"]?.objectValue?.members ?? [] {
            user.extra[member.key] = texts(member.value)
        }
        return (user, audiences)
    }
}
