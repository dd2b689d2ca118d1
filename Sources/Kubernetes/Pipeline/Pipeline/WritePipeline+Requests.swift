import Basics
public import Documents
import Identity
import Journal
import Kinds
import ObjectCache
public import Objects
import Store
import Views

/// Single writes, which read, admit and commit, and start again after a lost race.
extension WritePipeline {
    private static let retryMilliseconds: UInt64 = 30_000

    public func create(
        _ kind: ResourceKind, _ json: JSON, namespace: String, _ options: WriteOptions
    ) async throws(APIError) -> WriteResult {
        if var access = options.authorized, access.verb != "create" {
            access.verb = "create"
            try await authorizer?.require(options.user, access)
        }
        let isNamed: Bool = !AnyKind(json).metadata.name.isEmpty
        return try await run(options, mustBeNew: isNamed) { session async throws(APIError) in
            let kind: ResourceKind = try await latest(kind, session)
            var random = BufferedRandom(cache)
            let now = cache.wallTime
            let begun = try Strategy.beginCreate(
                kind, json, namespace: namespace, now: now, uid: Names.uid(using: &random),
                nameSuffix: isNamed ? "" : Names.suffix(using: &random))
            let request = try await reviewCreate(kind, begun, options, session, now: now)
            if options.isDryRun, let stored = try await read(kind, namespace, request.name) {
                throw Self.nameTaken(kind, request.name, by: stored)
            }
            session.warnings += Strategy.warnings(kind, request.object, old: nil)
            return try await charge(request, session)
        }
    }

    /// `edit` makes the new object from the stored one. It runs again after a lost race.
    public func update(
        _ kind: ResourceKind, namespace: String, name: String, subresource: Subresource = .none,
        _ options: WriteOptions, edit: (Object) async throws(APIError) -> JSON
    ) async throws(APIError) -> WriteResult {
        try await run(options) { session async throws(APIError) in
            guard let stored = try await read(kind, namespace, name) else {
                throw APIError.notFound(kind, name)
            }
            let old: Object = try await stored.presented(as: latest(kind, session))
            let request = try await reviewUpdate(
                old, try await edit(old), subresource, options, session, now: cache.wallTime)
            if subresource == Subresource.none {
                session.warnings += Strategy.warnings(kind, request.object, old: old.json)
            }
            var write: AdmittedWrite = try await charge(request, session)
            // An update without changes still migrates an object to the storage version.
            if write.effect == .nothing, write.object.json != stored.json { write.effect = .put }
            // The conversion may have dropped all that was new.
            if kind.custom != nil, write.effect == .put, write.object.json == stored.json {
                write.effect = .nothing
            }
            write.versions = (old, Object(kind: old.kind, json: request.object))
            return write
        }
    }

    public func delete(
        _ kind: ResourceKind, namespace: String, name: String, _ deletion: DeleteOptions,
        _ options: WriteOptions
    ) async throws(APIError) -> WriteResult {
        var combined = options
        combined.deletion = deletion
        combined.isDryRun = options.isDryRun || deletion.isDryRun
        return try await run(combined) { session async throws(APIError) in
            guard let stored = try await read(kind, namespace, name) else {
                throw APIError.notFound(kind, name)
            }
            let old: Object = try await stored.presented(as: latest(kind, session))
            let decision = try Strategy.prepareDelete(
                kind, old: old, options: deletion, now: cache.wallTime)
            var write: AdmittedWrite = try await admit(
                .delete(old, decision), combined, session, now: cache.wallTime)
            write.versions = (old, write.object)
            return write
        }
    }

    private func run(
        _ options: WriteOptions, mustBeNew: Bool = false,
        _ attempt: (AdmissionSession) async throws(APIError) -> AdmittedWrite
    ) async throws(APIError) -> WriteResult {
        let deadline = MonotonicTime.now().advanced(milliseconds: Self.retryMilliseconds)
        var turn: Bytes?
        defer { if let turn { contention.leave(turn) } }
        var isFirst = true
        while true {
            defer { isFirst = false }
            let session = AdmissionSession(cache: cache, freshness: isFirst ? .local : .current)
            var write: AdmittedWrite
            do {
                write = try await attempt(session)
            } catch {
                if session.isDeniedByWebhook { throw error }
                // This replica may not have applied a write that another one has confirmed.
                if isFirst, session.hasRead, error.code == 403 || error.code == 404 { continue }
                throw error
            }
            let (kind, name): (ResourceKind, String) = (write.object.kind, write.object.name)
            let namespace: String = write.object.namespace
            var result = WriteResult(
                key: write.key, value: try await write.servedValue(),
                revision: write.object.revision, isGone: write.effect == .remove,
                warnings: session.warnings)
            if options.isDryRun || write.effect == .nothing { return result }
            if kind == .event { write.lease = try await eventLeases.current(store) }
            var request = session.commit([write])
            let nature: WriteNature = options.nature(
                from: write.versions?.old,
                to: result.isGone ? nil : write.versions?.new ?? write.object)
            // Freed now, its memory is still in the processor's cache, for the next request.
            _ = consume write
            let ownGuards: Int = request.guards.count
            request.guards += options.guards
            if !options.mutations.isEmpty {
                request.mutations = options.mutations + request.mutations
            }
            switch try await commit(request.journaled(options, as: nature, at: cache.wallTime)) {
            case .committed(_, let last):
                result.revision = last
                return result
            case .guardFailed(let index, _):
                if index == 0, mustBeNew {
                    // The name is taken, whether or not its holder can still be read.
                    throw Self.nameTaken(kind, name, by: try? await read(kind, namespace, name))
                }
                guard index < ownGuards, MonotonicTime.now() < deadline, !Task.isCancelled else {
                    throw .conflict(kind, name)
                }
                if turn == nil { turn = try await contention.enter(request.guards[index]) }
            }
        }
    }

    /// Clients wait and try again if the message begins with these words.
    private static func nameTaken(_ kind: ResourceKind, _ name: String, by holder: Object?)
        -> APIError
    {
        var error: APIError = .alreadyExists(kind, name)
        if holder?.isBeingDeleted == true {
            error.message = "object is being deleted: " + error.message
        }
        return error
    }

    func commit(_ request: CommitRequest) async throws(APIError) -> CommitResponse {
        do {
            return try await store.commit(request)
        } catch {
            if error.code == .notFound { eventLeases.forget() }
            var failure = APIError(error)
            // The write may have taken effect, so clients must not retry by themselves.
            if error.code == .unavailable || error.code == .timeout { failure.details = nil }
            throw failure
        }
    }

    private func read(
        _ kind: ResourceKind, _ namespace: String, _ name: String
    ) async throws(APIError) -> Object? {
        let request = RangeRequest(.key(kind.key(namespace: namespace, name: name)))
        let response: RangeResponse
        do { response = try await store.range(request) } catch { throw APIError(error) }
        guard let found = response.keyValues.first else { return nil }
        do {
            return try Object.decode(found, as: kind)
        } catch {
            throw .internalError("key \(error)")
        }
    }
}
