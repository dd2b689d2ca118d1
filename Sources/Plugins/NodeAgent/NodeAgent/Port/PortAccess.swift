import AgentCore
import Basics
import Crypto
import Documents
import HTTP
import Views

/// Decides who may use the kubelet port, by asking the API server as a kubelet does.
final class PortAccess: Sendable {
    struct Refusal: Error {
        let status: Int
        let message: String
    }

    /// Posts a review to the API server.
    typealias Post = @Sendable (_ path: String, _ body: JSON) async throws -> JSON

    private struct Answer {
        let status: JSON
        let time: MonotonicTime
        var isPositive: Bool {
            AuthenticationV1.TokenReviewStatus(status).authenticated
                || AuthorizationV1.SubjectAccessReviewStatus(status).allowed
        }
    }

    private struct State {
        /// By the hash of the review, which keeps tokens out of memory.
        var answers: [SHA256Digest: Answer] = [:]
        var pending: Int = 0
    }

    private static let answersMax: Int = 1_024
    private static let pendingMax: Int = 32
    private static let positiveMilliseconds: UInt64 = 120_000
    private static let negativeMilliseconds: UInt64 = 5_000
    /// While no server answers, monitoring goes on with the permissions that were last known.
    private static let outageMilliseconds: UInt64 = 3_600_000

    private let nodeName: String
    private let post: Post
    private let state: Locked<State> = Locked(State())

    init(nodeName: String, post: @escaping Post) {
        self.nodeName = nodeName
        self.post = post
    }

    /// Throws unless the caller is known and may get this path.
    func check(_ head: HTTPRequestHead, now: MonotonicTime) async throws(Refusal) {
        let user = try await authenticate(head, now: now)
        if user.groups.contains("system:masters") { return }
        var spec = AuthorizationV1.SubjectAccessReviewSpec()
        spec.user = user.username
        spec.groups = user.groups
        spec.uid = user.uid
        spec.extra = user.extra
        let subresources: [String] = Self.subresources(of: head.path)
        for subresource in subresources {
            spec.resourceAttributes.json = [
                "verb": "get", "version": "v1", "resource": "nodes",
                "subresource": .string(subresource), "name": .string(nodeName),
            ]
            let answer = try await review("authorization", "SubjectAccess", spec.json, now: now)
            if answer.isPositive { return }
        }
        throw Refusal(
            status: 403,
            message: "Forbidden: user \(JSON.string(user.username)) cannot get nodes/"
                + subresources.joined(separator: " or nodes/"))
    }

    /// A permission on any of these is enough.
    static func subresources(of path: String) -> [String] {
        switch path.split(separator: "/").first {
        case "metrics"?: ["metrics"]
        case "logs"?: ["log"]
        case "stats"?: ["stats"]
        case "pods"?, "runningpods"?: ["pods", "proxy"]
        case "healthz"?: ["healthz", "proxy"]
        case "configz"?: ["configz", "proxy"]
        default: ["proxy"]
        }
    }

    private func authenticate(_ head: HTTPRequestHead, now: MonotonicTime) async throws(Refusal)
        -> AuthenticationV1.UserInfo
    {
        if let peer = head.peer, !peer.commonName.isEmpty {
            var user = AuthenticationV1.UserInfo()
            user.username = peer.commonName
            user.groups = peer.organizations + ["system:authenticated"]
            user.uid = peer.uid
            return user
        }
        let words: [Substring] = (head.headers["authorization"] ?? "").split(separator: " ")
        if words.count == 2, words[0].lowercased() == "bearer" {
            let spec: JSON = ["token": .string(String(words[1]))]
            let answer: Answer = try await review("authentication", "Token", spec, now: now)
            let user = AuthenticationV1.TokenReviewStatus(answer.status).user
            if answer.isPositive, !user.username.isEmpty { return user }
        }
        throw Refusal(status: 401, message: "Unauthorized")
    }

    private func review(_ group: String, _ subject: String, _ spec: JSON, now: MonotonicTime)
        async throws(Refusal) -> Answer
    {
        let key: SHA256Digest = SHA256.hash(data: spec.bytes())
        let known: Answer? = state.withLock { $0.answers[key] }
        let age: UInt64 = known.map { now.milliseconds(since: $0.time) } ?? .max
        if let known,
            age < (known.isPositive ? Self.positiveMilliseconds : Self.negativeMilliseconds)
        {
            return known
        }
        // Strangers cannot use up the turns of a caller who was admitted before.
        let isFamiliar: Bool = known?.isPositive == true
        let pending: Int = state.withLock { state in
            state.pending += 1
            return state.pending
        }
        defer { state.withLock { $0.pending -= 1 } }
        guard pending <= Self.pendingMax * (isFamiliar ? 2 : 1) else {
            throw Refusal(status: 429, message: "too many callers are being reviewed")
        }
        let version: String = group + ".k8s.io/v1"
        let body: JSON = [
            "apiVersion": .string(version), "kind": .string(subject + "Review"), "spec": spec,
        ]
        do {
            let reply: JSON = try await post(
                "/apis/\(version)/\(subject.lowercased())reviews", body)
            let answer = Answer(status: AnyKind(reply).status ?? .null, time: now)
            remember(answer, as: key)
            return answer
        } catch {
            let failure = error as? RuntimeError
            let isRefused: Bool = ["HTTP 401", "HTTP 403"].contains(failure?.reason)
            if let known, isFamiliar, !isRefused, age < Self.outageMilliseconds { return known }
            throw Refusal(
                status: 503, message: "cannot review the caller: \(failure?.message ?? "\(error)")")
        }
    }

    /// When the table is full, refusals go first.
    private func remember(_ answer: Answer, as key: SHA256Digest) {
        state.withLock { state in
            if state.answers.count >= Self.answersMax {
                state.answers = state.answers.filter(\.value.isPositive)
            }
            if state.answers.count >= Self.answersMax,
                let oldest = state.answers.min(by: { $0.value.time < $1.value.time })
            {
                state.answers[oldest.key] = nil
            }
            state.answers[key] = answer
        }
    }
}
