import AgentCore
import Basics
import Crypto
import Documents
import HTTP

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
        var isPositive: Bool { status["authenticated"] == true || status["allowed"] == true }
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
        let user: JSON = try await authenticate(head, now: now)
        if user["groups"]?.elements.contains("system:masters") == true { return }
        var spec: JSON = ["user": user["username"] ?? ""]
        for key in ["groups", "uid", "extra"] { spec[key] = user[key] }
        let subresources: [String] = Self.subresources(of: head.path)
        for subresource in subresources {
            spec["resourceAttributes"] = [
                "verb": "get", "version": "v1", "resource": "nodes",
                "subresource": .string(subresource), "name": .string(nodeName),
            ]
            let answer: Answer = try await review("authorization", "SubjectAccess", spec, now: now)
            if answer.isPositive { return }
        }
        throw Refusal(
            status: 403,
            message: "Forbidden: user \(user["username"] ?? "") cannot get nodes/"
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
        -> JSON
    {
        if let peer = head.peer, !peer.commonName.isEmpty {
            let groups: [JSON] = (peer.organizations + ["system:authenticated"]).map(JSON.string)
            return ["username": .string(peer.commonName), "groups": .array(groups)]
        }
        let words: [Substring] = (head.headers["authorization"] ?? "").split(separator: " ")
        if words.count == 2, words[0].lowercased() == "bearer" {
            let spec: JSON = ["token": .string(String(words[1]))]
            let answer: Answer = try await review("authentication", "Token", spec, now: now)
            if answer.isPositive, let user = answer.status["user"] { return user }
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
            let answer = Answer(status: reply["status"] ?? .null, time: now)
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
