import Basics
import Documents
import GateCalls
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

/// One commit on its way through the gate: authorized, admitted, and guarded by what was read.
struct GatedCommit: Sendable {
    /// What the values of the puts are.
    enum Form {
        case object
        /// A pod's status, as JSON.
        case status
        /// The UID of the Node whose Lease is renewed.
        case renewal
    }

    private static let attemptsMax = 5
    private static let uidBytesMax: Int = 256

    let client: GateClient
    let pipeline: WritePipeline
    let request: CommitRequest
    var form: Form = .object

    var keys: [Bytes] { request.mutations.map(Self.key) }
    private var store: any Store { pipeline.cache.store }

    func run() async throws(StoreError) -> CommitResponse {
        let kinds: [ResourceKind] = try checkShape()
        for (mutation, kind) in zip(request.mutations, kinds) where kind == .persistentVolumeClaim {
            guard
                case .ifReferenced(let claim) = client.visibility(of: .key(Self.key(of: mutation)))
            else { throw .permissionDenied }
            try await client.require(claim, pipeline.cache)
        }
        for number in 0..<Self.attemptsMax {
            // The first attempt reads locally. Only a current read may lead to a refusal.
            do {
                if let response = try await attempt(kinds, isCurrent: number > 0) {
                    return response
                }
            } catch {
                let isRefusal: Bool = error.code == .permissionDenied || error.code == .invalid
                if number > 0 || !isRefusal { throw error }
            }
        }
        throw .tooManyRequests
    }

    /// Admits one mutation over what was read. Nil if it is refused, its guard fails, or it
    /// claims an address, which only `run` checks.
    func admitIfPlain(
        _ index: Int, _ kind: ResourceKind, _ stored: KeyValue?, _ session: AdmissionSession
    ) async -> AdmittedWrite? {
        let mutation: CommitRequest.Mutation = request.mutations[index]
        guard !GateClient.isAddressLease(Self.key(of: mutation)),
            failedGuard(on: Self.key(of: mutation), revision: stored?.modRevision ?? 0) == nil
        else { return nil }
        return try? await admit(mutation, kind, stored, session)
    }

    /// Returns the kind of each mutation.
    func checkShape() throws(StoreError) -> [ResourceKind] {
        guard request.mutations.count <= Limits.transactionOperationsMax else {
            throw .tooManyOperations
        }
        var keys: Set<Bytes> = []
        var kinds: [ResourceKind] = []
        for mutation in request.mutations {
            let key: Bytes = Self.key(of: mutation)
            guard keys.insert(key).inserted, let kind = ResourceKind.parse(key: key)?.kind,
                client.mayAttempt(mutation, on: kind), form != .status || kind == .pod
            else { throw .permissionDenied }
            kinds.append(kind)
        }
        // A guard reveals something about its key, so it must be on a key that is written.
        for condition in request.guards {
            guard let expected = Self.expectation(condition), keys.contains(expected.key) else {
                throw .permissionDenied
            }
        }
        return kinds
    }

    /// Nil if the commit must be tried again.
    private func attempt(
        _ kinds: [ResourceKind], isCurrent: Bool
    ) async throws(StoreError) -> CommitResponse? {
        let session = AdmissionSession(
            cache: pipeline.cache, freshness: isCurrent ? .current : .cached)
        var writes: [AdmittedWrite] = []
        var rejection: APIError?
        for (mutation, kind) in zip(request.mutations, kinds) {
            let key: Bytes = Self.key(of: mutation)
            var read = RangeRequest(.key(key))
            read.isSerializable = !isCurrent
            let response: RangeResponse = try await store.range(read)
            let stored: KeyValue? = response.keyValues.first
            if let index = failedGuard(on: key, revision: stored?.modRevision ?? 0) {
                return isCurrent ? .guardFailed(index: index, revision: response.revision) : nil
            }
            if GateClient.isAddressLease(key), case .put(_, let value, let lease) = mutation {
                try await AddressClaims(
                    host: client.host, cache: pipeline.cache,
                    freshness: isCurrent ? .current : .local
                ).checkClaim(value, over: stored, session: lease)
            }
            let admitted: AdmittedWrite?
            do {
                admitted = try await admit(mutation, kind, stored, session)
            } catch {
                guard kind == .event, isCurrent else { throw Self.refusal(error) }
                // A rejected Event does not fail the others. Its namespace may simply be gone.
                if error.code != 403, error.code != 404 { rejection = error }
                continue
            }
            guard let admitted else { throw .permissionDenied }
            writes.append(admitted)
        }
        let commit: CommitRequest = session.commit(writes)
        if commit.mutations.isEmpty {
            if let rejection { throw Self.refusal(rejection) }
            let revision: Int64 = writes.first?.object.revision ?? 0
            return isCurrent ? .committed(first: revision, last: revision) : nil
        }
        let journaled: CommitRequest = commit.journaled(
            client.writeOptions, isController: true, at: pipeline.cache.wallTime)
        guard case .committed(let start, let last) = try await store.commit(journaled) else {
            return nil
        }
        let hasEntry: Bool = journaled.mutations.count > commit.mutations.count
        let first: Int64 = hasEntry && store.commitsWhole ? start + 1 : start
        // A quota charge may precede a single write.
        return .committed(first: writes.count == 1 ? last : first, last: last)
    }

    /// Nil if the client may not make this change.
    private func admit(
        _ mutation: CommitRequest.Mutation, _ kind: ResourceKind, _ stored: KeyValue?,
        _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite? {
        let now: WallTime = pipeline.cache.wallTime
        let old: Object? = stored.flatMap { try? Object.decode($0, as: kind) }
        if stored != nil, old == nil { return nil }
        guard case .put(let key, let value, let lease) = mutation else {
            guard let old, kind != .lease || client.mayRelease(old, attachedTo: stored?.lease ?? 0),
                let write = try client.delete(old, now: now)
            else { return nil }
            return try await pipeline.admit(write, client.writeOptions, session, now: now)
        }
        guard value.count <= Limits.requestBytesMax else { throw .tooLarge("object is too large") }
        if form != .object {
            guard let write = try expanded(value, over: old, now: now) else { return nil }
            return try await pipeline.admit(write, client.writeOptions, session, now: now)
        }
        guard let json = try? StoredValue(value).decode() else { return nil }
        var new = Object(kind: kind, json: json)
        guard new.key == key else { return nil }
        if kind == .node,
            let refusal = HostRelease(of: CoreV1.Node(new))?.refusal(ofHost: client.host)
        {
            throw .badRequest(refusal)
        }
        if GateClient.hasGatewayStatus(kind) {
            guard await GateClient.mayWriteStatus(of: old, pipeline.cache),
                let write = GateClient.gatewayWrite(new, over: old)
            else { return nil }
            return try await pipeline.admit(write, client.writeOptions, session, now: now)
        }
        if GateClient.isAddressLease(key), let old { new.metadata["uid"] = .string(old.uid) }
        guard let write = client.put(new, over: old) else { return nil }
        var admitted = try await pipeline.admit(
            try conformed(write), client.writeOptions, session, now: now)
        admitted.lease = lease
        return admitted
    }

    /// The write that a status or a renewal stands for; nil if the client may not make it.
    private func expanded(
        _ value: Bytes, over old: Object?, now: WallTime
    ) throws(APIError) -> ObjectWrite? {
        if form == .renewal {
            guard value.count <= Self.uidBytesMax else { throw .badRequest("the UID is too long") }
            let lease: Object = NodeLease.renewed(
                old, of: client.host, nodeUID: String(decoding: value, as: UTF8.self), now: now)
            return old.map { .replace($0, with: lease.json) } ?? .create(lease)
        }
        guard let old, CoreV1.Pod(old).spec.nodeName == client.host else { return nil }
        guard let status = try? JSON.parse(value) else {
            throw .badRequest("the status is not JSON")
        }
        return try conformed(
            .replace(old, with: ["kind": "Pod", "apiVersion": "v1", "status": status]))
    }

    /// Checks the types of the client's document, as the API server does with a request body.
    private func conformed(_ write: ObjectWrite) throws(APIError) -> ObjectWrite {
        let kind: ResourceKind = write.subject.kind
        var sent: JSON = write.subject.json
        var isStatusOnly: Bool = false
        if case .replace(_, let json) = write {
            sent = json
            isStatusOnly = kind == .pod || kind == .ingress || kind == .persistentVolumeClaim
        }
        sent.set(nil, at: "metadata", "managedFields")
        if isStatusOnly { sent["spec"] = nil }
        let checked = try RequestBody.conform(sent, expected: kind, fieldValidation: .strict).json
        guard case .replace(let old, _) = write else {
            return .create(Object(kind: kind, json: checked))
        }
        var json: JSON = isStatusOnly ? old.json : checked
        // The status keeps its spelling: clients write again while theirs differs from it.
        json["status"] = AnyKind(sent).status
        guard kind == .pod else { return .replace(old, with: json) }
        // These are not the agent's to write, and it need not know or repeat them.
        let stored = CoreV1.Pod(old).status
        var status = CoreV1.Pod(json).status
        status.qosClass = stored.qosClass
        status.resourceClaimStatuses = stored.resourceClaimStatuses
        status.extendedResourceClaimStatus = stored.extendedResourceClaimStatus
        if status.exists { json["status"] = status.json }
        return .replace(old, with: json)
    }

    private func failedGuard(on key: Bytes, revision: Int64) -> Int? {
        request.guards.firstIndex { condition in
            guard let expected = Self.expectation(condition) else { return false }
            return expected.key == key && expected.revision != revision
        }
    }

    private static func expectation(
        _ condition: CommitRequest.Guard
    ) -> (key: Bytes, revision: Int64)? {
        switch condition {
        case .modRevision(let key, let revision): (key, revision)
        case .createRevision(let key, 0): (key, 0)
        default: nil
        }
    }

    private static func key(of mutation: CommitRequest.Mutation) -> Bytes {
        switch mutation {
        case .put(let key, _, _), .delete(let key): key
        }
    }

    private static func refusal(_ error: APIError) -> StoreError {
        if error.code == 403 { return StoreError(.permissionDenied, error.message) }
        return StoreError(error.code >= 500 ? .unavailable : .invalid, error.message)
    }
}
