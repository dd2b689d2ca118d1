import Basics
import Documents
import Kinds
import Objects
import Pipeline
import Store

/// The writes that an undo has decided on, and what it tells the user about them.
final class UndoPlan {
    private static let commitBytesMax: Int = 16 << 20
    private static let leftOutMax: Int = 5000

    enum Write {
        case create(Object)
        case update(Object, over: Object)
        /// An update that cancels the deletion of the stored object.
        case revive(Object, over: Object)
        /// Another object under the name of the stored one.
        case replace(Object, over: Object)
        case delete(Object)

        var object: Object {
            switch self {
            case .create(let object), .update(let object, _), .revive(let object, _),
                .replace(let object, _), .delete(let object):
                object
            }
        }

        /// What admission looks up comes first.
        fileprivate var rank: Int {
            let kind: ResourceKind = object.kind
            switch self {
            case .delete: return .max
            // Limits may be newer than the objects that they would now reject.
            case .create where kind == .resourceQuota || kind == .limitRange: return .max - 1
            default: return kind == .customResourceDefinition ? -1 : StagedCommit.rank(kind)
            }
        }
    }

    private let request: HistoryRequest
    private let past: Past
    private var writes: [Write] = []
    private var keys: Set<Bytes> = []
    private var budget: SizeBudget = .undo
    private var bytes: Int = 0
    private var checksum: UInt32 = 0
    private var leftOut: [String] = []
    private var leftOutCount: Int = 0
    var notes: [String] = []
    /// Added to the message of a rejected write.
    var advice: String = ""

    init(_ request: HistoryRequest, _ past: Past) { (self.request, self.past) = (request, past) }

    var isEmpty: Bool { writes.isEmpty }
    var leavesOut: Bool { leftOutCount > 0 }
    /// The same for a later plan that does the same to the same objects.
    var fingerprint: String { String(checksum, radix: 16) }

    func has(_ name: ObjectName) -> Bool { keys.contains(name.key) }

    /// Counts an object that is held in memory until the commit.
    func hold(_ object: Object) throws(APIError) {
        budget.charge(object.json)
        guard budget.isSpent else { return }
        throw .tooLarge(
            "the objects of one undo are limited to \(SizeBudget.undo.bytes >> 20) MiB and "
                + "\(SizeBudget.undo.values) values; rewind one namespace at a time, or in "
                + "several steps with --exclude")
    }

    /// `identity` is whatever a preview shows of the write, apart from new UIDs and the status.
    func add(_ write: Write, identity: Bytes) {
        let key: Bytes = write.object.key
        // A volume that is bound again is not reverted as well.
        if !keys.insert(key).inserted { writes.removeAll { $0.object.key == key } }
        writes.append(write)
        bytes += write.object.json.bytes().count
        checksum = CRC32C.checksum(key + identity, continuing: checksum)
    }

    func leaveOut(_ name: ObjectName, _ reason: String) {
        leftOutCount += 1
        guard leftOutCount <= Self.leftOutMax else { return }
        let isElsewhere: Bool = !["", request.query("namespace")].contains(name.namespace)
        leftOut.append(
            "\(name)\(isElsewhere ? " in \(name.namespace)" : "") is left out: \(reason)")
    }

    /// Admits all writes and, unless it is a dry run, stores them. Nil after a lost race.
    func write(isDryRun: Bool) async throws(APIError) -> StagedCommit? {
        let ordered: [Write] = writes.sorted { $0.rank < $1.rank }
        let fits: Bool = writes.count <= StagedCommit.objectsMax && bytes <= Self.commitBytesMax
        let isWhole: Bool = writes.count <= 1 || (fits && past.store.commitsWhole)
        let whole: StagedCommit = makeCommit(isDryRun: isDryRun || !isWhole)
        whole.notes = leftOut + notes
        if leftOutCount > leftOut.count {
            whole.notes.append("\(leftOutCount - leftOut.count) more objects are left out")
        }
        for write in ordered {
            do {
                try await stage(write, in: whole)
            } catch {
                throw advice.isEmpty ? error : Self.named(error, write, advice)
            }
        }
        if isWhole { return try await whole.commit() ? whole : nil }
        whole.notes.append("the objects are restored one by one, not in one commit")
        if isDryRun { return whole }
        for (index, write) in ordered.enumerated() {
            do {
                try await writeAlone(write)
            } catch {
                let progress: String = "\(index) of \(ordered.count) objects were written"
                var failure: APIError = Self.named(error, write, progress + "; a rewind continues")
                // The whole call is tried again after a 410.
                if failure.code == 410 { failure.code = 409 }
                throw failure
            }
        }
        return whole
    }

    private static func named(_ error: APIError, _ write: Write, _ advice: String) -> APIError {
        var named: APIError = error
        named.message = "\(ObjectName(write.object)): \(error.message); \(advice)"
        return named
    }

    private func makeCommit(isDryRun: Bool) -> StagedCommit {
        let commit = StagedCommit(request, manager: HistoryRequest.undoManager, isDryRun: isDryRun)
        commit.ownKeys = keys
        return commit
    }

    private func writeAlone(_ planned: Write) async throws(APIError) {
        for _ in 0..<StagedCommit.attemptsMax {
            let stored: Object? = try await past.object(ObjectName(planned.object), at: 0)
            guard let write: Write = try await Self.rebased(planned, on: stored) else { return }
            let part: StagedCommit = makeCommit(isDryRun: false)
            try await stage(write, in: part)
            if try await part.commit() { return }
        }
        throw StagedCommit.contended
    }

    /// The write for an object that controllers may have touched since. Nil if it is done.
    private static func rebased(_ write: Write, on found: Object?) async throws(APIError) -> Write?
    {
        let stored: Object? = try await found?.presented(as: write.object.kind)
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
        throw HistoryRequest.refusal("the object has changed meanwhile")
    }

    private func stage(_ write: Write, in commit: StagedCommit) async throws(APIError) {
        switch write {
        case .delete(let old): return try await commit.delete(old)
        case .revive(let new, let old): return try await commit.revive(new, over: old)
        case .replace(let new, let old): return try await commit.replace(old, with: new)
        case .update(let new, let old): try await put(new, over: old, in: commit)
        case .create(let new): try await put(new, over: nil, in: commit)
        }
    }

    private func put(_ new: Object, over old: Object?, in commit: StagedCommit)
        async throws(APIError)
    {
        do {
            return try await commit.add(new, over: old, uid: new.uid, isApply: true)
        } catch {
            guard new.kind == .service, error.code == 422 else { throw error }
            let lost: String = old == nil ? "a new address and node ports" : "other node ports"
            commit.notes.append("\(ObjectName(new)) gets \(lost): \(error.message)")
        }
        var service: Object = new
        for key in ["clusterIP", "clusterIPs", "healthCheckNodePort"] { service.spec[key] = nil }
        service.spec.updateEach("ports") { $0["nodePort"] = nil }
        try await commit.add(service, over: old, uid: new.uid, isApply: true)
    }
}
