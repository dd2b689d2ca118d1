import Basics
import Documents
import Identity
import Kinds
import Objects
import Rewinding
import Store
import Views

/// Reads what a `DataSurvey` needs, and words its results with the backup that precedes each.
/// It uses only objects that the caller may list.
final class DataWarnings {
    private static let shownMax: Int = 20
    /// How many versions of an object are searched for the change of a setting.
    private static let versionsMax: Int = 2000
    private static let workloadKinds: [ResourceKind] = [
        .deployment, .statefulSet, .daemonSet, .cronJob, .pod,
    ]

    private let reader: StateReader
    private let outcome: Outcome
    private let past: Past
    /// By subject, the revision to which it returns.
    private let bases: [ObjectName: Int64]
    private let base: Int64
    private var backups: [VolumeBackup]?

    init(_ reader: StateReader, _ outcome: Outcome) {
        (self.reader, self.outcome, past) = (reader, outcome, reader.past)
        bases = Dictionary(reader.rewind.subjects.map { ($0.name, $0.revision) }) { $1 }
        base = bases.values.min() ?? reader.past.newest
    }

    /// Throws where a warning is not enough: a new database would get an earlier one's password.
    func sentences() async throws(APIError) -> [String] {
        var (result, count): ([String], Int) = ([], 0)
        var isCut: Bool = false
        for (namespace, var survey) in try await surveys().sorted(by: { $0.key < $1.key })
        where !survey.changes.isEmpty || !survey.removed.isEmpty {
            try await complete(&survey, in: namespace)
            try await requireOneInstallation(survey)
            for found in try await offThePool({ [survey] in survey.mismatches }) {
                isCut = count >= Self.shownMax
                if isCut { break }
                guard let change = try await change(behind: found) else { continue }
                count += 1
                let advice = try await advice(for: found, change: change, survey)
                // Warnings that share a backup name it once, after the last of them.
                if result.last == advice { result.removeLast() }
                result += ["\(reader.request.wording.place(found.name)) \(found.text)", advice]
            }
        }
        return result
            + (isCut ? ["more settings go back without their data than are shown here"] : [])
    }

    private func requireOneInstallation(_ survey: DataSurvey) async throws(APIError) {
        // What an installer generates for a Secret need not be called a password.
        let generated: [ObjectName] = reader.rewind.subjects.filter { subject in
            guard subject.name.kind == .secret, let then: Object = subject.then else {
                return false
            }
            return then.uid != subject.now?.uid && CoreV1.Secret(then).type == "Opaque"
        }.map(\.name)
        for found in try await offThePool({ survey.credentials(anyValueOf: Set(generated)) }) {
            try await reader.requireOneInstallation(
                for: found, survey, outcome, at: bases[found.name] ?? base)
        }
    }

    // MARK: - Reading

    /// By namespace, with the writes filled in.
    private func surveys() async throws(APIError) -> [String: DataSurvey] {
        var surveys: [String: DataSurvey] = [:]
        for write in outcome.writes {
            let (object, kind) = (write.object, write.object.kind)
            let hasPods = Self.workloadKinds.contains(kind) || object.hasPodTemplate
            guard kind.isNamespaced, HelmRecord(object) == nil,
                hasPods || kind == .secret || kind == .configMap || kind.custom != nil,
                !hasPods || object.controllerOwner == nil
            else { continue }
            var old: Object?
            switch write {
            case .update(_, let stored), .revive(_, let stored), .replace(_, let stored):
                old = stored
            case .delete where hasPods:
                surveys[object.namespace, default: DataSurvey()].removed.append(object)
            case .delete: break
            case .create:
                old = try await laterVersion(of: ObjectName(object))
                if hasPods {
                    surveys[object.namespace, default: DataSurvey()].restored.append(object)
                }
            }
            guard let old, kind != .job, old.spec != object.spec || old.texts != object.texts else {
                continue
            }
            surveys[object.namespace, default: DataSurvey()].changes.append((old, object))
        }
        return surveys
    }

    /// The last version of a deleted object, if it was written after the one that returns.
    private func laterVersion(of name: ObjectName) async throws(APIError) -> Object? {
        guard let base = bases[name],
            let life = try await reader.removals.of(name.key, after: base).last,
            life.written > base
        else { return nil }
        let last: Object? = try await reader.ending(of: name, at: life.end)?.request.before
        if let last { try reader.memory.hold(last) }
        return last
    }

    private func complete(_ survey: inout DataSurvey, in namespace: String) async throws(APIError) {
        for kind in Self.workloadKinds {
            survey.workloads += try await list(kind, in: namespace) ?? []
        }
        // A replaced claim gets its earlier data, but a restored one has the data that it had last.
        survey.claims = try await list(.persistentVolumeClaim, in: namespace)?.filter {
            if case .replace? = outcome.write(to: ObjectName($0)) { false } else { true }
        }
        for case .replace(_, let claim) in outcome.writes
        where claim.kind == .persistentVolumeClaim && claim.namespace == namespace {
            survey.replacedClaims.append(claim)
        }
        for case .create(let claim) in outcome.writes
        where claim.kind == .persistentVolumeClaim && claim.namespace == namespace {
            survey.claims?.append(claim)
        }
        let owners: [ObjectName] = (survey.claims ?? []).flatMap { claim in
            claim.ownerReferences.compactMap { ObjectName($0, of: claim) }
        }
        for kind in Set(owners.map(\.kind)) where kind.custom != nil && kind.isNamespaced {
            survey.operated += try await list(kind, in: namespace) ?? []
        }
        guard let jobs = try await list(.job, in: namespace) else { return }
        if reader.rewound == nil { survey.ownJobs = Set(bases.keys.filter { $0.kind == .job }) }
        let range = ResourceKind.job.prefix(namespace: namespace)
        var lives: [(key: Bytes, life: Removals.Life)] = []
        for key in try await reader.removals.keys(in: [namespace], after: base)
        where range.contains(key) {
            lives += try await reader.removals.of(key, after: base).map { (key, $0) }
        }
        var all = jobs
        var budget: SizeBudget = .answer
        // Of very many, those nearest to the change are read.
        for (key, life) in lives.sorted(by: { $0.life.start < $1.life.start }) where !budget.isSpent
        {
            let last = try await past.value(key, at: max(life.written, past.oldest))
            guard let job = try? Past.decode(last, .job) else { continue }
            budget.charge(job.json)
            try reader.memory.hold(job)
            all.append(job)
        }
        for job in all.sorted(by: { $0.revision < $1.revision }) {
            // A Job that an undo has restored as finished did not run again.
            let start = try await creation(of: job)
            if start > base, try await !reader.creation(ObjectName(job), job, at: start).isByUndo {
                survey.newerJobs.append(job)
            } else {
                survey.olderJobs.append(job)
            }
        }
    }

    /// Nil without permission. A value that cannot be decoded must not stop the undo of others.
    private func list(_ kind: ResourceKind, in namespace: String) async throws(APIError)
        -> [Object]?
    {
        let all = ObjectName(kind, namespace: namespace, name: "")
        guard try await reader.access.reach(all)?.oldest ?? .max <= base else { return nil }
        return try await past.objects(
            kind, in: namespace, heldIn: reader.memory, maySkip: { _ in true })
    }

    private func creation(of object: Object) async throws(APIError) -> Int64 {
        try await past.value(object.key, at: max(object.revision, past.oldest))?.createRevision ?? 0
    }

    // MARK: - The backup

    /// The revision at which the setting left the value that returns; nil if no other value has
    /// ever taken effect. Where the history does not show that, it is the first one taken back.
    private func change(behind found: DataMismatch) async throws(APIError) -> Int64? {
        guard found.setting != nil else { return try await creation(of: found.target) }
        let (base, wanted) = (bases[found.name] ?? base, found.value(in: found.target))
        let gaps = try await reader.removals.of(found.name.key, after: base).map(\.end)
        var timeline = Timeline(past, found.name, deletions: gaps)
        var (values, first): (Set<Set<String>>, Int64) = ([], base + 1)
        for _ in 0..<Self.versionsMax {
            let step: ObjectChange?
            do { step = try await timeline.next() } catch {
                guard error.reason == Past.unreadable else { throw error }
                break
            }
            guard let step, step.revision > base else {
                if found.needsHistory, values.isEmpty { return nil }
                return found.isUntried && values.count == 1 ? nil : first
            }
            guard let value = step.after.map(found.value), value != wanted else { continue }
            values.insert(value)
            first = step.revision
        }
        return found.needsHistory && values.isEmpty ? nil : base + 1
    }

    private func advice(for found: DataMismatch, change: Int64, _ survey: DataSurvey)
        async throws(APIError) -> String
    {
        var start: Int64 = change
        for claim in survey.claims ?? [] where found.claims.contains(claim.name) {
            let then = try await past.value(claim.key, at: max(change - 1, past.oldest))
            guard let birth = then?.createRevision else { continue }
            guard try await isBackedUp(claim) else {
                return "backups do not hold the data of \(ObjectName(claim))"
            }
            // A claim that was restored or moved is in the backups from before that, too.
            let isNew = try await !reader.creation(ObjectName(claim), nil, at: birth).isByUndo
            start = min(start, isNew && birth > past.oldest ? birth : 0)
        }
        do {
            if backups == nil { backups = try await reader.request.volumeBackups?() }
        } catch {
            return "the backups could not be listed; `martlet backup list` says why"
        }
        return VolumeBackup.advice(
            backups ?? [], within: (found.claims.isEmpty ? 0 : start)..<change,
            time: try await past.time(at: max(change, past.oldest)),
            showsLocation: reader.request.user.groups.contains(UserInfo.mastersGroup))
    }

    private func isBackedUp(_ claim: Object) async throws(APIError) -> Bool {
        guard claim.annotation("martlet.io/backup-exclude") != "true" else { return false }
        guard let name = claim.namedVolume else { return true }
        let stored = try await past.value(name.key, at: past.newest)
        let volume = outcome.write(to: name)?.object ?? (try? Past.decode(stored, name.kind))
        return volume.map {
            $0.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path"
        } ?? true
    }
}
