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
    private let compiled: Locked<Configuration?> = Locked(nil)
    /// Held while compiling, so that the writes that notice a change compile it only once.
    private let compiling: Locked<Void> = Locked(())

    public init(
        cache: ObjectCache, backends: BackendClient, log: Logger
    ) {
        self.cache = cache
        self.backends = backends
        self.log = log
        authorizer = ClusterAuthorizer(cache: cache)
    }

    /// False if it is known that there are no webhooks or bound policies.
    public var mayApply: Bool {
        guard let known: Configuration = compiled.withLock({ $0 }) else { return true }
        return !known.isEmpty || known.version != cache.version(of: Configuration.kinds)
    }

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
            let objects: [Object] = stored.objects.compactMap { (object: Object) -> Object? in
                guard let other: Object? = session.admissionOverrides[object.key] else {
                    return object
                }
                return other
            }
            return Configuration(objects, version: stored.version, reusing: stored)
        }
    }

    private func current() async throws(APIError) -> Configuration {
        let version: UInt64? = cache.version(of: Configuration.kinds)
        let known: Configuration? = compiled.withLock { $0 }
        if let known, known.version == version { return known }
        var objects: [Object] = []
        do throws(StoreError) {
            for kind in Configuration.kinds {
                objects += try await cache.list(ObjectSelector(kind)).objects.compactMap {
                    $0.object
                }
            }
        } catch {
            throw APIError(error)
        }
        return compiling.withLock { [objects] _ in
            let latest: Configuration? = compiled.withLock { $0 }
            if let latest, latest.version == version { return latest }
            let configuration = Configuration(objects, version: version ?? 0, reusing: latest)
            compiled.withLock { $0 = configuration }
            return configuration
        }
    }
}
