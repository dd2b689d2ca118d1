import Basics
import Diagnosis
import Kinds
import Objects
import Rewinding

/// No replay tells whether a program would have run. The history of the pods does.
extension CauseSearch {
    /// A program that fails at its start may count as ready for so long.
    private static let startSeconds: Int64 = 2

    /// Collects the changes that bear on the failure, from the last pod that worked to the first
    /// that failed.
    func cause(of failure: PodFailure) async throws(APIError) -> Verdict {
        let (finding, id) = (failure.finding, failure.finding.object)
        var candidates: [Suspect] = []
        // A pod that worked had all changes up to this revision.
        var proven: Int64?
        let around: PodSurroundings = try await surroundings(of: failure)
        for whole in suspects([id] + finding.related + around.objects) {
            guard allowance > 0 else { return .tooCostly }
            if let proven, whole.after <= proven { break }
            guard let suspect = try await part(of: whole, behind: failure, around) else { continue }
            if proven != nil {
                // Running pods do not notice a new ConfigMap or quota. The next ones do.
                if !suspect.touched(id) { candidates.append(suspect) }
                continue
            }
            if try await worked(after: suspect, failure) {
                proven = suspect.after
                break
            }
            candidates.append(suspect)
            guard let state = try await state(of: id, at: suspect.before) else {
                proven = suspect.before
                break
            }
            if shows(finding, state.objects, now: suspect.time) {
                candidates = []
            } else if try await worked(state, before: suspect, failure) {
                proven = state.newest?.created
            }
        }
        guard allowance > 0 else { return .tooCostly }
        guard proven != nil else { return .older }
        candidates = try await lasting(among: candidates, failure)
        if candidates.count > 1 { return .ambiguous(candidates.reversed().map(\.change)) }
        // Nothing proves that the program calls a Service. That is enough only for a doubt.
        guard let only = candidates.first,
            only.touches.contains(where: {
                failure.refers(to: $0.object) || Self.grantingKinds.contains($0.object.kind)
            })
        else { return .unprompted }
        return .likely(only)
    }

    /// Whether the pods worked just before the change. One that has been ready for less time than
    /// the failing pods last proves nothing, unless the change set the limit at which those fail.
    private func worked(_ state: WorkloadState, before suspect: Suspect, _ failure: PodFailure)
        async throws(APIError) -> Bool
    {
        guard state.works(forSeconds: 0, at: suspect.time) else { return false }
        if !state.hasSetbacks,
            try await edits(of: suspect, failure).contains(where: failure.isTelling)
        {
            return true
        }
        let needed = min(
            max(Self.startSeconds, failure.finding.runSeconds + 1), failure.trialSeconds)
        if state.works(forSeconds: needed, at: suspect.time) { return true }
        // A rollout leaves the old pod running until a new one is ready.
        guard let pod = state.newest?.object, let start = pod.readySince,
            case let time = start.adding(seconds: needed), time < view.now
        else { return false }
        let later = try await read(ObjectID(pod), at: try await past.revision(at: time)).first
        return later?.uid == pod.uid && later?.readySince == start && later?.isBeingDeleted == false
    }

    /// Leaves out the edits of the workload that later ones took back, since the failing pods do
    /// not differ in those from the last that worked. `all` has the newest first.
    private func lasting(among all: [Suspect], _ failure: PodFailure) async throws(APIError)
        -> [Suspect]
    {
        let id = failure.finding.object
        guard let first = all.last, let last = all.first,
            let good = try await read(id, at: first.before).first
        else { return all }
        // A StatefulSet keeps a failing pod after its template has been put right.
        let bad: Object? =
            id.kind == .statefulSet ? try await read(id, at: last.after).first : view[id]
        guard let bad else { return all }
        let paths: [String] = failure.edits(from: good, to: bad).map(\.path)
        var result: [Suspect] = []
        for suspect in all {
            let own: [String] = try await edits(of: suspect, failure).map(\.path)
            let remains: Bool = own.contains { one in
                paths.contains { $0.hasPrefix(one) || one.hasPrefix($0) }
            }
            if own.isEmpty || remains || suspect.touches.contains(where: { $0.object != id }) {
                result.append(suspect)
            }
        }
        return result
    }

    /// What the change did to the workload itself. A creation has no edits.
    private func edits(of suspect: Suspect, _ failure: PodFailure) async throws(APIError)
        -> [FieldChange]
    {
        guard let touch = suspect.touches.first(where: { $0.object == failure.finding.object }),
            case (let before?, let after?) = try await versions(around: touch)
        else { return [] }
        return failure.edits(from: before, to: after)
    }

    /// How the pods of a workload failed just before the change.
    func failures(of id: ObjectID, before suspect: Suspect) async throws(APIError) -> [Finding] {
        guard Self.workloadKinds.contains(id.kind),
            let state = try await state(of: id, at: suspect.before)
        else { return [] }
        return findings(DiagnosisView(complete: state.objects, now: suspect.time)).flattened
            .filter { PodFailure($0) != nil }
    }

    private func part(of suspect: Suspect, behind failure: PodFailure, _ around: PodSurroundings)
        async throws(APIError) -> Suspect?
    {
        var touches: [Touch] = []
        for touch in suspect.touches {
            let (before, after) = try await versions(around: touch)
            let bears: Bool =
                failure.refers(to: touch.object)
                ? failure.mayFollow(from: before, to: after)
                : mayDeprive(failure.finding.object, around, from: before, to: after)
            if bears { touches.append(touch) }
        }
        return touches.isEmpty ? nil : Suspect(touches: touches)
    }

    /// Whether pods that had the change passed their trial. It looks at growing distances.
    private func worked(after suspect: Suspect, _ failure: PodFailure) async throws(APIError)
        -> Bool
    {
        let id = failure.finding.object
        // A rollout to an earlier template may end with the pods that were there all along.
        let rollsOut = id.kind != .cronJob && suspect.touches.allSatisfy { $0.object == id }
        var delay: Int64 = 1
        while allowance > 0 {
            let time = suspect.time.adding(seconds: failure.trialSeconds + delay)
            guard time < view.now else { break }
            delay *= 2
            let revision = max(suspect.after, try await past.revision(at: time))
            if let state = try await state(of: id, at: revision),
                rollsOut || state.newest?.created ?? 0 > suspect.before,
                state.works(forSeconds: failure.trialSeconds, at: time)
            {
                return true
            }
        }
        return false
    }

    private func state(of id: ObjectID, at revision: Int64) async throws(APIError) -> WorkloadState?
    {
        let state = try await past.state(of: id, at: revision, withEvents: true)
        allowance -= state?.cost ?? 10
        return state
    }
}
