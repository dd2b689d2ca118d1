import Basics
import Documents
import Journal
import Kinds
package import Objects
import Views

/// Some objects describe a namespace's data: a Secret may lock it, a ConfigMap may state its
/// schema, and a Job records work that was done on it. So where a namespace gets its volumes back,
/// these go back too, whoever has written them.
extension Rewinder {
    /// The subject with its whole difference as an edit. Nil unless it is such a Secret or
    /// ConfigMap.
    func valuesOfRestoredData(_ subject: Subject) -> Subject? {
        guard goesWithData(subject), let then: Object = subject.then, let now: Object = subject.now,
            // Untyped: the values are only compared.
            ["data", "binaryData"].contains(where: { then.json[$0] != now.json[$0] })
        else { return nil }
        var whole: Subject = subject
        (whole.edits, whole.programs) = ([Subject.Edit(before: then, after: now)], [])
        return whole
    }

    /// A token is the cluster's to renew. Helm's records and leader locks have rules of their own.
    func goesWithData(_ subject: Subject) -> Bool {
        guard subject.isState, [.secret, .configMap].contains(subject.name.kind),
            !rewind.newVolumes.isEmpty, let then: Object = subject.then
        else { return false }
        return !then.isBeingDeleted && !then.isAccountToken && HelmRecord(then) == nil
            && !LeaderLock.isIn(then) && subject.now.map(LeaderLock.isIn) != true
    }

    /// Removes a Job that is newer than the data, and replaces one that has been created again or
    /// has finished since. Otherwise a migration would count as done. False for any other subject.
    func rewindJobWithData(_ subject: Subject) -> Bool {
        guard subject.isState, subject.name.kind == .job, !rewind.newVolumes.isEmpty,
            let now: Object = subject.now, now.controllerOwner == nil, !now.isBeingDeleted
        else { return false }
        guard var job: Object = subject.then, !job.isBeingDeleted else {
            removals.append(subject)
            outcome.notes.append("\(subject.name) is removed, because it is newer than the data")
            return true
        }
        guard job.uid != now.uid || job.hasFinished != now.hasFinished else { return false }
        let saved = Subject(subject.name, .state, then: job, at: subject.revision, now: nil)
        let keepsStatus: Bool = addLastState(to: &job, of: saved)
        returns.append(
            Return(
                object: job, revision: subject.revision, way: .replace(now, users: []),
                identity: Bytes(now.uid.utf8), keepsStatus: keepsStatus))
        return true
    }
}

extension Outcome {
    /// Deletes a pod that is to start again, and says why.
    package mutating func restart(_ pod: Object, because reason: String) {
        add(.delete(pod), identity: Bytes(pod.uid.utf8))
        notes.append("\(ObjectName(pod)) is replaced, because otherwise it \(reason)")
    }
}
