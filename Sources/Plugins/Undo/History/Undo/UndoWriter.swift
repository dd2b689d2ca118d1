import Basics
import Documents
import Kinds
import Objects
import Pipeline
import Rewinding
import Store
import Views

/// Admits and stores the writes of an undo.
struct UndoWriter {
    private typealias Write = Outcome.Write

    private static let commitBytesMax: Int = 16 << 20

    private let request: HistoryRequest
    private let past: Past
    private let outcome: Outcome
    /// In the order of admission.
    private var writes: [Write] = []
    private let keys: Set<Bytes>
    private let overrides: [Bytes: Object?]
    /// Whether a Service may take the node ports that the update of another gives up.
    private var tradesPorts: Bool = true
    /// The operation that asks for the writes, and the receipt that their commit leaves for it.
    var operation: (fence: OperationFence, receipt: JSON)?

    init(_ request: HistoryRequest, _ past: Past, _ outcome: Outcome) async throws(APIError) {
        (self.request, self.past, self.outcome) = (request, past, outcome)
        keys = Set(outcome.writes.map(\.object.key))
        overrides = try await request.admissionOverrides(for: outcome.writes, past)
        let definitions = WrittenDefinitions(outcome)
        for write in outcome.writes.sorted(by: { Self.rank($0) < Self.rank($1) }) {
            if case .create(let object) = write {
                writes.append(.create(try await object.written(as: definitions.kind(of: object))))
            } else {
                writes.append(write)
            }
        }
    }

    static func fitsOneCommit(_ writes: [Outcome.Write]) -> Bool {
        writes.count <= StagedCommit.objectsMax && encodedBytes(of: writes) <= commitBytesMax
    }

    /// A commit is held as its values, and as the entry of the store's log. Separate commits are
    /// encoded one at a time.
    static func memoryBytes(for writes: [Outcome.Write], isOneCommit: Bool) -> Int {
        isOneCommit ? 2 * encodedBytes(of: writes) : 0
    }

    private static func encodedBytes(of writes: [Write]) -> Int {
        writes.reduce(0) { $0 + $1.object.json.bytes().count }
    }

    /// What admission looks up comes first.
    private static func rank(_ write: Write) -> Int {
        let kind: ResourceKind = write.object.kind
        switch write {
        case .delete: return .max
        // Limits may be newer than the objects that they would now reject.
        case .create where kind == .resourceQuota || kind == .limitRange: return .max - 1
        default: return kind == .customResourceDefinition ? -1 : StagedCommit.rank(kind)
        }
    }

    /// Admits all writes and, unless it is a dry run, stores them. Nil after a lost race.
    /// `advice` is added to the message of a rejected write.
    func write(isOneCommit: Bool, isDryRun: Bool, advice: String?) async throws(APIError)
        -> StagedCommit?
    {
        let isWhole: Bool = writes.count <= 1 || isOneCommit
        let whole: StagedCommit = makeCommit(isDryRun: isDryRun || !isWhole)
        release(writes, isWhole: isWhole, in: whole)
        for write in writes {
            do {
                try await stage(write, in: whole)
            } catch {
                // A Service that cannot have its earlier ports must keep its present ones.
                if tradesPorts, error.code == 422, case .update(_, let old) = write,
                    old.kind == .service
                {
                    var plain: UndoWriter = self
                    plain.tradesPorts = false
                    return try await plain.write(
                        isOneCommit: isOneCommit, isDryRun: isDryRun, advice: advice)
                }
                var parts: [String?] = [advice, outcome.advice[ObjectName(write.object)]]
                if error.exceedsQuota, whole.lingering.contains(write.object.kind) {
                    parts.append(
                        "what is deleted counts until it is gone, so exclude this and undo again")
                }
                let text: String = parts.compactMap { $0 }.joined(separator: "; ")
                throw text.isEmpty && writes.count == 1
                    ? error : Self.named(error, write, text.isEmpty ? "nothing was changed" : text)
            }
        }
        if isWhole {
            if let operation { whole.extra = operation.fence.request(leaving: operation.receipt) }
            return try await whole.commit() ? whole : nil
        }
        whole.notes.append("the objects are restored one by one, not in one commit")
        if isDryRun { return whole }
        for (index, write) in writes.enumerated() {
            do {
                try await writeAlone(write)
            } catch {
                let progress: String = "\(index) of \(writes.count) objects were written"
                var failure: APIError = Self.named(error, write, progress + "; a rewind continues")
                // The whole call is tried again after a 410.
                if failure.code == 410 { failure.code = 409 }
                throw failure
            }
        }
        return whole
    }

    /// Tells admission what the writes free. Of separate commits, the deletions come last.
    /// An object that only begins to go frees nothing, because its deletion can be undone.
    private func release(_ writes: [Write], isWhole: Bool, in commit: StagedCommit) {
        for write in writes {
            switch write {
            case .replace(_, let old): commit.session.release(old)
            case .update(let new, let old) where isWhole && tradesPorts && old.kind == .service:
                commit.session.release(old, keeping: new)
            case .delete(let old):
                let goes: Bool = isWhole && commit.removesAtOnce(old)
                if goes { commit.session.release(old) } else { commit.lingering.insert(old.kind) }
                if old.hasPodTemplate { commit.lingering.insert(.pod) }
            default: break
            }
        }
    }

    private static func named(_ error: APIError, _ write: Write, _ advice: String) -> APIError {
        var named: APIError = error
        named.message = "\(ObjectName(write.object)): \(error.message); \(advice)"
        return named
    }

    private func makeCommit(isDryRun: Bool) -> StagedCommit {
        let commit = StagedCommit(request, manager: HistoryRequest.undoManager, isDryRun: isDryRun)
        (commit.ownKeys, commit.entailed) = (keys, outcome.entailed)
        commit.session.admissionOverrides = overrides
        return commit
    }

    private func writeAlone(_ planned: Write) async throws(APIError) {
        for _ in 0..<StagedCommit.attemptsMax {
            let stored: Object? = try await past.object(ObjectName(planned.object), at: 0)
            guard let write: Write = try await Self.rebased(planned, on: stored) else { return }
            let part: StagedCommit = makeCommit(isDryRun: false)
            release([write], isWhole: false, in: part)
            try await stage(write, in: part)
            if let operation { part.extra = operation.fence.request(leaving: nil) }
            if try await part.commit() { return }
        }
        throw StagedCommit.contended
    }

    /// The write for an object that controllers may have touched since. Nil if it is done.
    private static func rebased(_ write: Write, on found: Object?) async throws(APIError) -> Write?
    {
        let stored: Object? = try await found?.written(as: write.object.kind)
        switch (write, stored) {
        case (.create, nil): return write
        case (.delete, nil): return nil
        case (.create(var new), let stored?):
            // Controllers add their own objects as soon as the namespace exists.
            new.metadata["uid"] = .string(stored.uid)
            return .update(new, over: stored)
        case (.delete(let old), let stored?) where old.uid == stored.uid: return .delete(stored)
        case (.replace(let new, let old), let stored?) where old.uid == stored.uid:
            return .replace(new, over: stored)
        case (.update(let new, let old), let stored?), (.revive(let new, let old), let stored?):
            let change = ObjectChange(subject: ObjectName(old), before: old, after: stored)
            guard old.uid == stored.uid, change.edits.isEmpty else { break }
            return old.isBeingDeleted ? .revive(new, over: stored) : .update(new, over: stored)
        default: break
        }
        throw .refusal("the object has changed meanwhile")
    }

    private func stage(_ write: Write, in commit: StagedCommit) async throws(APIError) {
        switch write {
        case .delete(let old): return try await commit.delete(old)
        case .revive(let new, let old): return try await commit.revive(new, over: old)
        case .replace(let new, let old) where outcome.withStatus.contains(ObjectName(new)):
            try await commit.replace(old, with: new, keepsStatus: true)
        case .replace(let new, let old): try await put(new, over: old, replaces: true, in: commit)
        case .update(let new, let old): try await put(new, over: old, replaces: false, in: commit)
        case .create(let new) where outcome.withStatus.contains(ObjectName(new)):
            try await commit.add(withStatus: new)
        case .create(let new): try await put(new, over: nil, replaces: false, in: commit)
        }
    }

    /// A Service whose address or node ports are taken gets others.
    private func put(_ new: Object, over old: Object?, replaces: Bool, in commit: StagedCommit)
        async throws(APIError)
    {
        nonisolated(nonsending) func add(_ object: Object) async throws(APIError) {
            if replaces, let old { return try await commit.replace(old, with: object) }
            try await commit.add(object, over: old, uid: object.uid, isApply: true)
        }
        do {
            return try await add(new)
        } catch {
            guard new.kind == .service, error.code == 422,
                outcome.advice[ObjectName(new)] == nil
            else { throw error }
            let isNew: Bool = old == nil || replaces
            let lost: String = isNew ? "a new address and node ports" : "other node ports"
            commit.notes.append("\(ObjectName(new)) gets \(lost): \(error.message)")
            if commit.lingering.contains(.service) {
                commit.notes.append("a second rewind gets the node ports that this one frees")
            }
        }
        var spec = CoreV1.Service(new).spec
        (spec.clusterIP, spec.clusterIPs, spec.healthCheckNodePort) = ("", [], 0)
        for index in spec.ports.indices { spec.ports[index].nodePort = 0 }
        var service = new
        service.spec = spec.json
        try await add(service)
    }
}
