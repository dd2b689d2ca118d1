import Basics
import Documents
import Fairness
import Kinds
import ObjectCache
import Objects
import Pipeline

/// The objects that configure the API server itself. Every server applies them and keeps their
/// status, so they also work without the controllers.
extension APIServer {
    private static let writesMax: Int = 32

    /// Runs until the task is cancelled.
    public func followConfiguration() async {
        let updates = CacheSubscription(cache, kinds: ServerObjects.kinds)
        updates.ignoreProgress()
        defer { aggregate([]) }
        var cursor = ChangeCursor(kinds: ServerObjects.kinds)
        var objects = ServerObjects()
        var isPublished: Bool = false
        var reported: String = ""
        while !Task.isCancelled {
            _ = updates.take()
            do throws(APIError) {
                if let changes = cursor.advance(in: cache) {
                    for change in changes {
                        objects.set(change.latest.key, to: change.new?.object)
                    }
                    try await apply(&objects)
                    if !isPublished { try await options.frontProxy?.publish(through: service) }
                    isPublished = true
                }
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

    private func apply(_ objects: inout ServerObjects) async throws(APIError) {
        if let flows: [Object] = objects.takeFlows() { flowControl.configure(flows) }
        if let services: [Object] = objects.takeServices() { aggregate(services) }
        health.startup.finish(.configuration)
        let writes: [ObjectWrite] = objects.pendingWrites()
        for start in stride(from: 0, to: writes.count, by: Self.writesMax) {
            try await commit(Array(writes[start...].prefix(Self.writesMax)))
        }
        // Otherwise the next round could repeat these writes, and fail.
        if !writes.isEmpty { try? await cache.synchronize(ServerObjects.kinds, .local) }
    }

    /// Writes nothing if one of the objects has changed meanwhile.
    func commit(_ writes: [ObjectWrite]) async throws(APIError) {
        let session = AdmissionSession(cache: cache, freshness: .cached)
        var admitted: [AdmittedWrite] = []
        for write in writes {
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
