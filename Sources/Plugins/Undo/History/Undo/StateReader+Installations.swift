import Basics
import Kinds
import Objects
import Rewinding
import Store

/// A database takes its password when it first fills a volume. After an application was deleted
/// and installed again, the earlier password therefore fits only the earlier volume.
extension StateReader {
    /// Refuses an undo that gives the password of the revision `base` to a claim that has taken
    /// the place of an earlier one since, and stays.
    func requireOneInstallation(
        for password: DataMismatch, _ survey: DataSurvey, _ outcome: Outcome, at base: Int64
    ) async throws(APIError) {
        var newer: [(claim: ObjectName, birth: Int64)] = []
        var continued: Set<String> = []
        for name in password.claims {
            let claim = ObjectName(
                .persistentVolumeClaim, namespace: password.name.namespace, name: name)
            if case .delete? = outcome.write(to: claim) { continue }
            guard
                let birth: Int64 = try await past.value(claim.key, at: past.newest)?.createRevision
            else { continue }
            if birth > base { newer.append((claim, birth)) } else { continued.insert(claim.stem) }
        }
        // A member that was rebuilt beside the others has copied their data.
        for (claim, birth) in newer where !continued.contains(claim.stem) {
            let users: [Object] = survey.users(ofClaim: claim.name)
            var end: Ending? = try await namesake(of: claim, born: birth, at: base)
            if end == nil {
                end = try await secret(
                    of: password, endedBefore: claim, born: birth, users, outcome, at: base)
            }
            guard let end else { continue }
            let command: String = try await commandForEarlierInstallation(
                of: password, users, atMost: min(base, end.intact))
            throw .refusal(
                "\(request.wording.place(password.name)) would get the credentials of an earlier "
                    + "installation, but \(claim) belongs to a later one and has been in "
                    + "use; nothing was changed; `\(command)` brings back the whole earlier "
                    + "installation, and deletes the newer claim")
        }
    }

    /// The deletion of the earlier claim of this name, if the present one has other data.
    private func namesake(of claim: ObjectName, born birth: Int64, at base: Int64)
        async throws(APIError) -> Ending?
    {
        guard let end: Ending = try await deletion(of: claim, createdBy: base),
            let volume: ObjectName = end.request.before?.namedVolume,
            try await object(claim, at: past.newest)?.namedVolume != volume,
            try await wasMadeAnew(claim, after: base, lastAt: birth)
        else { return nil }
        return end
    }

    /// The deletion of the Secret, if the claim came after it and has taken the place of one with
    /// another name, in a workload that the undo leaves as it is.
    private func secret(
        of password: DataMismatch, endedBefore claim: ObjectName, born birth: Int64,
        _ users: [Object], _ outcome: Outcome, at base: Int64
    ) async throws(APIError) -> Ending? {
        guard password.name.kind == .secret,
            let end: Ending = try await deletion(of: password.name, createdBy: base),
            end.intact < birth, let present: Object = try await object(claim, at: past.newest),
            try await wasMadeAnew(claim, after: base, lastAt: birth)
        else { return nil }
        for name in users.map(ObjectName.init) where outcome.write(to: name) == nil {
            var earlier: Object? = try await object(name, at: base)
            if earlier == nil {
                earlier = try await deletion(of: name, createdBy: base)?.request.before
            }
            if let earlier, DataSurvey.mounts(earlier, claimsOtherThan: present) { return end }
        }
        return nil
    }

    /// The deletion of the last object of this name that was created up to the revision.
    private func deletion(of name: ObjectName, createdBy revision: Int64) async throws(APIError)
        -> Ending?
    {
        let lives: [Removals.Life] = try await removals.of(name.key, after: 0)
        guard let life: Removals.Life = lives.last(where: { $0.start <= revision }) else {
            return nil
        }
        return try await ending(of: name, at: life.end)
    }

    /// False if only undos and restores have created the claim since, each with its earlier data.
    private func wasMadeAnew(_ claim: ObjectName, after base: Int64, lastAt birth: Int64)
        async throws(APIError) -> Bool
    {
        let births: [Int64] = try await removals.of(claim.key, after: base).map(\.start) + [birth]
        for start in births where start > base {
            if try await !creation(claim, nil, at: start).isByUndo { return true }
        }
        return false
    }

    /// The rewind to before the first command that deleted a part of the installation.
    private func commandForEarlierInstallation(
        of password: DataMismatch, _ workloads: [Object], atMost limit: Int64
    ) async throws(APIError) -> String {
        var revision: Int64 = limit
        for workload in workloads
        where try await past.value(workload.key, at: limit) == nil {
            let end: Ending? = try await deletion(of: ObjectName(workload), createdBy: limit)
            revision = min(revision, end?.intact ?? limit)
        }
        if let action: Action = try? await past.action(at: revision + 1) {
            revision = max(past.oldest, min(revision, action.first.start - 1))
        }
        var isByProgram: Bool = false
        if let stored: KeyValue = try await past.value(password.name.key, at: past.newest) {
            let write: ObjectChange = try await creation(password.name, nil, at: stored.modRevision)
            isByProgram = write.program != nil
        }
        return "martlet undo -n \(password.name.namespace) --to \(revision) --prune"
            + (includesPrograms || isByProgram ? " --include-programs" : "")
    }
}

extension ObjectName {
    /// The name without its ordinal, which the claims of a database's members share.
    fileprivate var stem: String { String(name.reversed().drop(while: \.isNumber).reversed()) }
}
