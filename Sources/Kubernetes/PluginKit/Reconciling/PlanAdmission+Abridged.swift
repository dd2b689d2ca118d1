import Basics
import Documents
import ObjectCache
import Objects
import Pipeline
import Store

/// No abridged object gets past here, neither into the store nor to a webhook or policy.
extension PlanAdmission {
    /// Admits a write. One that was planned on an abridged object is applied to the stored one.
    func admit(_ write: ObjectWrite, _ options: WriteOptions, _ session: AdmissionSession)
        async throws(APIError) -> (write: AdmittedWrite, readBytes: Int)
    {
        var (whole, readBytes): (ObjectWrite, Int) = (write, 0)
        if Abridgement.isMarked(write.subject.json) {
            if case .delete(let old, .remove) = write,
                let removal: AdmittedWrite = try pipeline.admitUnreviewed(removing: old, options)
            {
                return (removal, 0)
            }
            (whole, readBytes) = try await restored(write)
        } else if case .replace(_, let json) = write, Abridgement.isMarked(json) {
            throw Self.refusal(of: write)
        }
        return (try await pipeline.admit(whole, options, session, now: now), readBytes)
    }

    private func restored(_ write: ObjectWrite) async throws(APIError) -> (ObjectWrite, Int) {
        if case .create = write { throw Self.refusal(of: write) }
        let stored: KeyValue = try await read(write.subject)
        let old: Object
        do { old = try Object.decode(stored, as: write.subject.kind) } catch {
            throw .internalError(error.description)
        }
        let whole: ObjectWrite? =
            switch write {
            case .create: nil
            case .replace(_, let edited):
                Abridgement.restore(edited, onto: old.json).map { .replace(old, with: $0) }
            case .delete(_, .update(let edited)):
                Abridgement.restore(edited, onto: old.json).map { .delete(old, .update($0)) }
            case .delete(_, let decision): .delete(old, decision)
            }
        guard let whole else { throw Self.refusal(of: write) }
        return (whole, stored.value.count)
    }

    /// The value that the view has abridged. If it has changed since, the commit's guard will tell.
    private func read(_ object: Object) async throws(APIError) -> KeyValue {
        for pinned in [0, revision] {
            var request = RangeRequest(.key(object.key), revision: pinned)
            request.isSerializable = pinned == 0
            let found: KeyValue?
            do { found = try await pipeline.cache.store.range(request).keyValues.first } catch {
                throw APIError(error)
            }
            if let found, found.modRevision == object.revision { return found }
        }
        throw .internalError("the store lacks revision \(object.revision) of \(object.name)")
    }

    private static func refusal(of write: ObjectWrite) -> APIError {
        .internalError(
            "a controller cannot write the content of \(write.subject.kind.singular) "
                + "\(write.subject.name), because it has read only metadata")
    }
}
