import Kinds
import Objects
import Rewinding
import Store

extension StateReader {
    /// The claims to which a rewind gives a volume that they do not have now.
    func claimsWithEarlierVolumes(in outcome: Outcome) -> [Subject] {
        rewind.subjects.filter { subject in
            guard saved == nil, subject.isState, let volume = subject.then?.namedVolume else {
                return false
            }
            return subject.now?.namedVolume != volume
                && outcome.write(to: subject.name)?.object.namedVolume == volume
        }
    }

    /// Refuses a rewind that would give a claim the stale copy that a move has left behind.
    func requireNewestData(in outcome: Outcome) async throws(APIError) {
        let returning: [Subject] = claimsWithEarlierVolumes(in: outcome)
        var claims: [Subject] = []
        for claim in returning where await mayHaveMoved(claim) { claims.append(claim) }
        guard !claims.isEmpty, let base = returning.map(\.revision).min() else { return }
        let copies = try await movedVolumes(after: base)
        for claim in claims {
            guard let old = claim.then?.namedVolume, let newer = copies[old.name] else { continue }
            var timeline = Timeline(past, claim.name)
            while let (version, revision) = try await timeline.nextIntactVersion(),
                version.namedVolume != old
            {
                guard version.namedVolume.map(newer.contains) == true else { continue }
                throw .refusal(
                    "\(request.wording.place(claim.name)) was moved and then deleted, and would "
                        + "get the data from before the move; rewind to \(revision) first, which "
                        + "brings back its newest data")
            }
        }
    }

    /// False if the claim has had no other volume since, which spares a read of all volumes.
    private func mayHaveMoved(_ claim: Subject) async -> Bool {
        var timeline = Timeline(past, claim.name)
        guard let last: Object = try? await timeline.nextIntactVersion()?.0 else { return true }
        return last.namedVolume != claim.then?.namedVolume
    }

    /// By the name of a volume: the present and deleted ones to which its data has moved.
    private func movedVolumes(after base: Int64) async throws(APIError) -> [String: Set<ObjectName>]
    {
        var copies: [String: Set<ObjectName>] = [:]
        func add(_ stored: KeyValue?) {
            guard let volume = try? Past.decode(stored, .persistentVolume) else { return }
            for origin in NewVolume.origins(of: volume.json) {
                copies[origin.name, default: []].insert(ObjectName(volume))
            }
        }
        let keys = ResourceKind.persistentVolume.prefix()
        try await past.scan(RangeRequest(keys, revision: past.newest)) { add($0) }
        try await past.deletions(in: keys, after: base) { add($0.previous) }
        return copies
    }
}
