import Documents
import Kinds
import Logging
import Objects
import Pipeline
import RBAC
import Streams

/// Takes one request through the mutating or the validating phase.
final class Review {
    var request: ReviewedRequest { didSet { shown = nil } }
    let session: AdmissionSession
    let backends: BackendClient
    let log: Logger
    private let authorizer: ClusterAuthorizer
    /// The request's version of the resource, and then all of them.
    private let versions: [ResourceKind]
    /// The mutators that ran and asked to run again after a change, by index.
    private var reinvocable: [Int] = []
    private var shown: (version: ResourceKind, document: JSON)?

    init(
        _ request: ReviewedRequest, _ session: AdmissionSession, backends: BackendClient,
        authorizer: ClusterAuthorizer, log: Logger
    ) {
        self.request = request
        self.session = session
        self.backends = backends
        self.authorizer = authorizer
        self.log = log
        versions = [request.requestKind] + Kinds.registry.servedVersions(of: request.kind)
    }

    /// Runs each mutator once. Returns the reinvocable ones that a later one's change followed.
    func mutate(_ mutators: [Mutator]) async throws(APIError) -> [Int] {
        var stale: [Int] = []
        for (index, mutator) in mutators.enumerated() {
            let before: JSON = request.object
            guard let wantsMore: Bool = try await run(mutator) else { continue }
            if request.object != before { stale = reinvocable }
            if wantsMore { reinvocable.append(index) }
        }
        return stale
    }

    /// The second and last round. `isChanged` says that the object changed between the rounds.
    func reinvoke(_ mutators: [Mutator], _ stale: [Int], isChanged: Bool) async throws(APIError) {
        let before: JSON = request.object
        for index in reinvocable
        where isChanged || stale.contains(index) || request.object != before {
            _ = try await run(mutators[index])
        }
    }

    /// Nil if the mutator does not match, otherwise whether it is reinvocable.
    private func run(_ mutator: Mutator) async throws(APIError) -> Bool? {
        switch mutator {
        case .policy(let binding):
            guard request.operation != .delete, let version = try await match(binding) else {
                return nil
            }
            try await mutate(with: binding, version)
            return binding.policy.isReinvocable
        case .webhook(let webhook):
            guard let call: Call = try await prepare(webhook) else { return nil }
            try await mutate(with: call)
            return webhook.isReinvocable
        }
    }

    func validate(_ configuration: Configuration) async throws(APIError) {
        try await validate(policies: configuration.validatingPolicies)
        try await validate(webhooks: configuration.validatingWebhooks)
    }

    /// The version in which the matcher wants to see the request; nil if it does not match.
    func match(_ matcher: RequestMatcher) async throws(APIError) -> ResourceKind? {
        guard let version = matcher.version(for: request, among: versions) else { return nil }
        if matcher.namespaces.isEverything || request.namespace.isEmpty { return version }
        var namespace: JSON = request.object.isNull ? request.old : request.object
        if request.kind != .namespace { namespace = try await namespaceObject() }
        return matcher.namespaces.matches(object: namespace) ? version : nil
    }

    /// The request as webhooks and policies see it. They share it until one of them changes it.
    func document(as version: ResourceKind) async throws(APIError) -> JSON {
        if let shown, shown.version === version { return shown.document }
        let document: JSON = try await request.document(as: version)
        shown = (version, document)
        return document
    }

    private func namespaceObject() async throws(APIError) -> JSON {
        guard request.kind.isNamespaced else { return .null }
        return try await session.object(.namespace, name: request.namespace)?.wireJSON ?? .null
    }

    /// Reads what expressions with these variables need, because evaluation cannot wait.
    func evaluation(of document: JSON, using variables: Set<String>) async throws(APIError)
        -> Evaluation
    {
        let evaluation = Evaluation(request, document: document)
        if variables.contains("namespaceObject") {
            evaluation.namespace = try await namespaceObject()
        }
        if variables.contains("authorizer") || variables.contains("authorizer.requestResource") {
            evaluation.permissions = try await authorizer.snapshot()
        }
        return evaluation
    }

    func refusal(_ message: String, reason: String) -> APIError {
        let codes: [String: Int] = [
            "Unauthorized": 401, "Forbidden": 403, "RequestEntityTooLarge": 413,
        ]
        let kind: ResourceKind = request.requestKind
        var details: JSON = ["name": .string(request.name), "kind": .string(kind.plural)]
        if !kind.group.isEmpty { details["group"] = .string(kind.group) }
        details["causes"] = [["message": .string(message)]]
        return APIError(
            code: codes[reason] ?? 422, reason: reason,
            message: "\(kind.qualifiedPlural) \"\(request.name)\" is forbidden: \(message)",
            details: details)
    }
}
