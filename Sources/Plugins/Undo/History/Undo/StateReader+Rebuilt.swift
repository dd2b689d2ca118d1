import Kinds
import Objects
import Rewinding
import Store
import Views

/// A database rebuilds a member on a new claim, and may then make it the primary. A rewind keeps
/// the lock or status that says so, and so must not give that member its discarded volume.
extension StateReader {
    /// Lets such a claim return as it was last, if it has been deleted too.
    func followRebuiltClaims() async throws(APIError) {
        for (index, claim) in rewind.subjects.enumerated() where saved == nil && claim.isState {
            guard claim.now == nil, let then: Object = claim.then, then.namedVolume != nil,
                let life = try await removals.of(claim.name.key, after: claim.revision).last,
                life.start > claim.revision,
                let end: Ending = try await ending(of: claim.name, at: life.end),
                var later: Object = end.request.before,
                let keeper: ObjectName = try await keeperOfState(about: later, claim)
            else { continue }
            later.ownerReferences = then.ownerReferences
            var subject = Subject(claim.name, .state, then: later, at: end.intact, now: nil)
            subject.decidingProgram = sparedProgram(of: end.request)
            rewind.subjects[index] = subject
            omissions.append(
                "\(request.wording.place(claim.name)) keeps the volume that it had last, which the "
                    + "state in \(keeper) describes; \(Self.wayToEarlierData(of: claim))")
        }
    }

    /// Refuses to prune such a claim.
    func requireMatchingData(in outcome: Outcome) async throws(APIError) {
        for claim in claimsWithEarlierVolumes(in: outcome) {
            guard let now: Object = claim.now,
                let keeper: ObjectName = try await keeperOfState(about: now, claim)
            else { continue }
            throw .refusal(
                "\(request.wording.place(claim.name)) would get an earlier volume, but the state "
                    + "in \(keeper) describes its present one; nothing was changed; --exclude "
                    + "pvc/\(now.name) keeps its data, and \(Self.wayToEarlierData(of: claim))")
        }
    }

    private static func wayToEarlierData(of claim: Subject) -> String {
        "for the data that it had at revision \(claim.revision), see \(Rewind.pageOnNewerClaims)"
    }

    /// The custom resource or leader lock that has outlived the earlier claim and knows the later.
    private func keeperOfState(about later: Object, _ claim: Subject) async throws(APIError)
        -> ObjectName?
    {
        guard later.namedVolume != nil, later.namedVolume != claim.then?.namedVolume,
            let birth: Int64 = try await past.value(later.key, at: later.revision)?.createRevision
        else { return nil }
        for owner in later.ownerReferences {
            // Only the subjects know a kind whose definition has been deleted.
            let subject: Subject? = rewind.subjects.first { $0.then?.uid == owner.uid }
            guard let name: ObjectName = subject?.name ?? ObjectName(owner, of: later),
                name.kind.custom != nil, try await hasLivedOn(name, from: claim.revision, to: birth)
            else { continue }
            return name
        }
        for subject in rewind.subjects where subject.name.namespace == later.namespace {
            guard let lock: Object = subject.now ?? subject.last, lock.revision > birth,
                later.belongsToHolder(of: lock),
                try await hasLivedOn(subject.name, from: claim.revision, to: birth)
            else { continue }
            return subject.name
        }
        return nil
    }

    /// Whether the name held one object at both revisions. An undo continues what it restores.
    private func hasLivedOn(_ name: ObjectName, from base: Int64, to revision: Int64)
        async throws(APIError) -> Bool
    {
        guard let start: Int64 = try await past.value(name.key, at: revision)?.createRevision else {
            return false
        }
        guard start > base else { return true }
        return try await creation(name, nil, at: start).isByUndo
    }
}
