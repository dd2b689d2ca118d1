import Admission
import Basics
public import Documents
import Kinds
public import Logging
public import ObjectCache
public import Objects
public import Pipeline
import RBAC
import Store
public import Streams

/// Applies the cluster's admission webhooks and policies.
public final class DynamicAdmission: MutatingAdmission, ValidatingAdmission {
    private let cache: ObjectCache
    private let backends: BackendClient
    private let authorizer: ClusterAuthorizer
    private let log: Logger
    private let compiled: CacheProjection<Configuration>

    public init(
        cache: ObjectCache, backends: BackendClient, log: Logger
    ) {
        self.cache = cache
        self.backends = backends
        self.log = log
        authorizer = ClusterAuthorizer(cache: cache)
        compiled = CacheProjection(cache, kinds: Configuration.kinds, empty: .empty) {
            configuration, changes in
            configuration = configuration.applying(changes.map { ($0.latest.key, $0.new?.object) })
        }
    }

    /// False if it is known that there are no webhooks or bound policies.
    public var mayApply: Bool { compiled.cached?.isEmpty != true }

    /// The configuration itself is exempt, so that a broken one can always be repaired.
    public func handles(_ request: AdmissionRequest) -> Bool {
        !request.options.skipsDynamicAdmission && mayApply
            && !Configuration.kinds.contains(request.kind)
    }

    public func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        let configuration: Configuration = try await current(session)
        if configuration.mutators.isEmpty { return }
        let review: Review = begin(ReviewedRequest(request), session)
        let before: JSON = review.request.object
        let stale: [Int] = try await review.mutate(configuration.mutators)
        if review.request.object == before { return }
        review.request.write(to: &request)
        // Added containers need their token mounts and default limits too.
        let mutated: JSON = request.object
        for plugin in AdmissionChain.standard.mutators where plugin.handles(request) {
            try await plugin.mutate(&request, session)
        }
        review.request = ReviewedRequest(request)
        try await review.reinvoke(
            configuration.mutators, stale, isChanged: request.object != mutated)
        review.request.write(to: &request)
    }

    public func validate(
        _ request: AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        let configuration: Configuration = try await current(session)
        try await begin(ReviewedRequest(request), session).validate(configuration)
    }

    /// Admits a request that stores no object, such as an exec, and returns its final body.
    public func admit(_ request: ReviewedRequest) async throws(APIError) -> (
        json: JSON, warnings: [String]
    ) {
        let configuration: Configuration = try await current()
        let review: Review = begin(request, AdmissionSession(cache: cache, freshness: .local))
        let stale: [Int] = try await review.mutate(configuration.mutators)
        try await review.reinvoke(configuration.mutators, stale, isChanged: false)
        try await review.validate(configuration)
        return (review.request.object, review.session.warnings)
    }

    private func begin(_ request: ReviewedRequest, _ session: AdmissionSession) -> Review {
        Review(request, session, backends: backends, authorizer: authorizer, log: log)
    }

    private func current(_ session: AdmissionSession) async throws(APIError) -> Configuration {
        let stored: Configuration = try await current()
        guard !session.admissionOverrides.isEmpty else { return stored }
        return session.memo {
            stored.applying(session.admissionOverrides.filter { stored.holds($0.key) })
        }
    }

    private func current() async throws(APIError) -> Configuration {
        do { return try await compiled.value(.cached) } catch { throw APIError(error) }
    }
}
