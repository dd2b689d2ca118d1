import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Store
import Views

/// A client's write of several objects in one commit.
extension WritePipeline {
    /// Admits an update of `old`, or else a create with the given UID. Later writes of the
    /// session see the result, so a namespace and its contents can be created together.
    public func stage(
        _ new: Object, over old: Object?, uid: String, _ options: WriteOptions,
        _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        let now: WallTime = cache.wallTime
        let request: AdmissionRequest
        if let old {
            request = try await reviewUpdate(old, new.json, .none, options, session, now: now)
        } else {
            let begun = try Strategy.beginCreate(
                new.kind, new.json, namespace: new.namespace, now: now, uid: uid, nameSuffix: "")
            request = try await reviewCreate(new.kind, begun, options, session, now: now)
        }
        session.warnings += Strategy.warnings(new.kind, request.object, old: old?.json)
        var write: AdmittedWrite = try await charge(request, session)
        if new.kind == .event, !options.isDryRun {
            write.lease = try await eventLeases.current(store)
        }
        try await session.stage(write.object)
        return write
    }

    /// Admits a create that keeps the object's status and generation, which no REST request can do.
    /// They are not reviewed, so they must come from the store and never from the client.
    package func stage(
        withStatus new: Object, _ options: WriteOptions, _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        let now: WallTime = cache.wallTime
        let begun = try Strategy.beginCreate(
            new.kind, new.json, namespace: new.namespace, now: now, uid: new.uid, nameSuffix: "")
        var request = try await reviewCreate(new.kind, begun, options, session, now: now)
        session.warnings += Strategy.warnings(new.kind, request.object, old: nil)
        request.object["status"] = AnyKind(new).status
        request.object.set(.integer(max(1, new.generation)), at: "metadata", "generation")
        let write: AdmittedWrite = try await charge(request, session)
        try await session.stage(write.object)
        return write
    }

    /// Admits an update that also cancels the deletion of `old`, which no REST request can do.
    public func stage(
        _ new: Object, reviving old: Object, _ options: WriteOptions, _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        var live: Object = old
        for key in ["deletionTimestamp", "deletionGracePeriodSeconds"] { live.metadata[key] = nil }
        var write: AdmittedWrite = try await stage(new, over: live, uid: old.uid, options, session)
        write.effect = .put
        return write
    }

    /// Admits the deletion of `old` and a create under its name as one write. The finalizers of
    /// `old` are not waited for.
    ///
    /// - Parameter keepsStatus: whether the create is that of `stage(withStatus:_:_:)`.
    public func stage(
        _ new: Object, replacing old: Object, keepsStatus: Bool = false, _ options: WriteOptions,
        _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        let deletion: AdmissionRequest = try await reviewDelete(old, options, session)
        var write: AdmittedWrite =
            keepsStatus
            ? try await stage(withStatus: new, options, session)
            : try await stage(new, over: nil, uid: new.uid, options, session)
        write.guards[0] = .modRevision(key: write.key, equals: old.revision)
        write.guards += deletion.guards
        return write
    }

    /// Stores staged writes in one commit with a journal entry. The guards and mutations of `extra`
    /// come last, and are not in the journal.
    public func commit(
        staged writes: [AdmittedWrite], _ options: WriteOptions, _ session: AdmissionSession,
        extra: CommitRequest = CommitRequest(mutations: [])
    ) async throws(APIError) -> CommitResponse {
        var request: CommitRequest = session.commit(writes)
        // A staged quota that was also charged appears twice. The first has both changes.
        var seen: Set<Bytes> = Set(writes.filter { $0.effect == .remove }.map(\.key))
        request.mutations = request.mutations.filter { mutation in
            guard case .put(let key, _, _) = mutation else { return true }
            return seen.insert(key).inserted
        }
        request = request.journaled(options, at: cache.wallTime)
        request.guards += extra.guards
        request.mutations += extra.mutations
        return try await commit(request)
    }
}
