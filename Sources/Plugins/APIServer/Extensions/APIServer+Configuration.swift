import Basics
import Documents
import DynamicAdmission
import Fairness
import Kinds
import ObjectCache
import Objects
import Pipeline
import Views

/// The objects that configure the API server itself. Every server applies them and keeps their
/// status, so they also work without the controllers.
extension APIServer {
    private static let configurationKinds: [ResourceKind] = [
        .apiService, .flowSchema, .priorityLevelConfiguration, .validatingAdmissionPolicy,
    ]

    /// Runs until the task is cancelled.
    public func followConfiguration() async {
        let updates = CacheSubscription(cache, kinds: Self.configurationKinds)
        updates.ignoreProgress()
        defer { aggregate([]) }
        var applied: UInt64?
        var reported: String = ""
        while !Task.isCancelled {
            _ = updates.take()
            let version: UInt64? = cache.version(of: Self.configurationKinds)
            do {
                if version != applied { try await applyConfiguration() }
                if applied == nil, version != nil {
                    try await options.frontProxy?.publish(through: service)
                }
                applied = version
                await updates.wakeup.wait()
            } catch {
                if error.message != reported, error.code != 409, !Task.isCancelled {
                    options.log.warning("cannot apply the API configuration yet: \(error)")
                }
                reported = error.message
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    private func applyConfiguration() async throws(APIError) {
        let session = AdmissionSession(cache: cache, freshness: .cached)
        var objects: [Object] = []
        for kind in Self.configurationKinds { objects += try await session.list(kind) }
        let stored: Set<Bytes> = Set(objects.map { $0.key })
        let missing: [Object] = DefaultFlows.objects.filter { !stored.contains($0.key) }
        objects += missing
        flowControl.configure(objects)
        aggregate(objects.filter { $0.kind == .apiService })
        health.startup.finish(.configuration)
        let keys: Set<Bytes> = stored.union(missing.map { $0.key })
        let writes: [ObjectWrite] = objects.map { (object: Object) -> ObjectWrite in
            let json: JSON = Self.withStatus(object, among: keys)
            return object.revision == 0
                ? .create(Object(kind: object.kind, json: json)) : .replace(object, with: json)
        }
        try await commit(writes)
    }

    private static func withStatus(_ object: Object, among keys: Set<Bytes>) -> JSON {
        switch object.kind {
        case .validatingAdmissionPolicy: return PolicyTypeCheck.checked(object)
        case .apiService where !APIRegistrationV1.APIService(object).spec.service.exists:
            return StatusCondition("Available", true, "Local", "this server serves it").set(
                in: object.json)
        case .flowSchema:
            let level: String = FlowControlV1.FlowSchema(object).spec.priorityLevelConfiguration
                .name
            let exists: Bool = keys.contains(
                ResourceKind.priorityLevelConfiguration.key(namespace: "", name: level))
            let message: String =
                "priority level \"\(level)\" " + (exists ? "exists" : "does not exist")
            return StatusCondition("Dangling", !exists, exists ? "Found" : "NotFound", message).set(
                in: object.json)
        default: return object.json
        }
    }

    /// Writes nothing if one of the objects has changed meanwhile.
    func commit(_ writes: [ObjectWrite]) async throws(APIError) {
        let session = AdmissionSession(cache: cache, freshness: .cached)
        var admitted: [AdmittedWrite] = []
        for write in writes where admitted.count < 32 {
            if case .replace(let old, let json) = write, json == old.json { continue }
            do {
                admitted.append(
                    try await service.pipeline.admit(
                        write, ResourceService.ownWrite, session, now: .now()))
            } catch {
                options.log.warning(
                    "cannot write \(write.subject.kind) \(write.subject.name): \(error)")
            }
        }
        guard admitted.contains(where: { $0.mutation != nil }) else { return }
        _ = try await service.pipeline.commit(staged: admitted, ResourceService.ownWrite, session)
    }
}
