import Basics
import Documents
import Journal
import Kinds
import Objects
import Views

/// The working state of one `Rewind.decide`. While a question is unanswered it goes on with a
/// guess, only to find further questions.
final class Rewinder {
    /// An object that is created again, or whose deletion is cancelled.
    struct Return {
        enum Way {
            case create
            case revive(Object)
            /// `users` are the pods that have to start again.
            case replace(Object, users: [Object])
        }

        var object: Object
        /// The revision at which the object had this state.
        var revision: Int64
        var way: Way
        var identity: Bytes
        var keepsStatus: Bool = false
    }

    let rewind: Rewind
    let releases: RewoundReleases
    private let surroundings: Surroundings
    private(set) var unanswered: Set<Surroundings.Question> = []
    var outcome: Outcome = Outcome()
    var random: SeededRandom
    var removals: [Subject] = []
    var returns: [Return] = []
    /// Deleted objects that come back only with an owner.
    var waiting: [Subject] = []
    /// The StatefulSets that get members back.
    var growths: [Growth] = []
    /// The namespaces and definitions that are restored, and the definitions that cannot be.
    var restoredContainers: Set<ObjectName> = []
    var refusedDefinitions: Set<ObjectName> = []
    /// The field managers of the programs whose state goes back with their volumes.
    var restoredPrograms: Set<String> = []
    /// Whether `--prune` would delete a claim that has been in use.
    var sparesUsedData: Bool = false
    /// From old to new.
    var uids: [String: String] = [:]

    init(_ rewind: Rewind, _ surroundings: Surroundings, seed: UInt64) {
        self.rewind = rewind
        self.surroundings = surroundings
        releases = RewoundReleases(rewind)
        random = SeededRandom(seed: seed)
    }

    func run() {
        func isContainer(_ subject: Subject) -> Bool {
            subject.name.kind == .namespace || subject.name.kind == .customResourceDefinition
        }
        findRestoredPrograms()
        for subject in rewind.subjects where isContainer(subject) { consider(subject) }
        for subject in rewind.subjects where !isContainer(subject) { consider(subject) }
        protectContents()
        if !RewindMutant.isOn(.claimsGoWithOwner) { protectData() }
        if !RewindMutant.isOn(.dependentsStayDeleted) { returnDependents() }
        for object in removals.compactMap(\.now) {
            var shown: Object = object
            shown.json["status"] = nil
            shown.meta.managedFields = []
            outcome.add(.delete(object), identity: shown.json.bytes())
        }
        writeReturns()
        holdSwappedVolumes()
        keepSurvivors()
        nameClaimsInUse()
        nameIdleExclusions()
        nameAbandonedReplicas()
        nameConsequences()
        if sparesUsedData { outcome.withdrawPruning() }
    }

    // MARK: - Questions

    private func objects(_ question: Surroundings.Question) -> [Object] {
        if case .objects(let found)? = surroundings.answer(question) { return found }
        unanswered.insert(question)
        return []
    }

    func object(_ name: ObjectName, at revision: Int64? = nil) -> Object? {
        objects(.object(name, at: revision)).first
    }

    func removed(_ name: ObjectName) -> Object? { objects(.removed(name)).first }

    func list(_ kind: ResourceKind, in namespace: String) -> [Object] {
        objects(.list(kind, namespace: namespace))
    }

    func dependents(of owners: Set<String>, in namespace: String) -> [Object] {
        objects(.dependents(owners: owners, namespace: namespace))
    }

    func may(_ verb: String, _ name: ObjectName) -> Bool {
        let isNamed: Bool = verb != "create" && verb != "list"
        let question: Surroundings.Question = .permission(
            verb: verb,
            isNamed ? name : ObjectName(name.kind, namespace: name.namespace, name: ""))
        if case .isAllowed(let isAllowed)? = surroundings.answer(question) { return isAllowed }
        unanswered.insert(question)
        return true
    }

    // MARK: - One subject

    private func consider(_ given: Subject) {
        let subject: Subject = followingData(given)
        guard subject.isDependent || !rewind.excludes(subject.name) else {
            refusedDefinitions.insert(subject.name)
            return outcome.leaveOut(subject.name, "it is excluded")
        }
        if rewind.newVolumes[subject.name] != nil { return swapVolume(of: subject) }
        if let now: Object = subject.now, let whole: Subject = valuesOfRestoredData(subject) {
            return revert(whole, now)
        }
        if rewindJobWithData(subject) { return }
        switch subject.role {
        case .state: considerState(subject)
        case .action(let end, let deletes): considerAction(subject, end: end, deletes: deletes)
        case .dependent: waiting.append(subject)
        case .edit, .version:
            guard let now: Object = subject.now else { return bringBack(subject) }
            if now.kind == .persistentVolumeClaim, now.uid != subject.then?.uid {
                return replaceClaim(subject)
            }
            revert(subject, now)
        }
    }

    private func considerState(_ subject: Subject) {
        guard subject.mayNeedRewind else { return }
        if staysAsProgramLeftIt(subject) { return }
        guard let now: Object = subject.now else { return restore(subject) }
        guard let then: Object = subject.then else {
            guard wasAskedFor(subject, now) else { return }
            // No undo could bring its token back. Its bindings can go and return.
            if now.kind == .clusterRole, now.name.hasPrefix("martlet:access:") {
                return outcome.leaveOut(subject.name, "`martlet access revoke` ends a grant")
            }
            // Helm would take the newest record for the present state of the release.
            if rewind.prunes || subject.supersedesRelease { return removals.append(subject) }
            if releases.contain(now) { return remove(created: subject, now) }
            if RewindMutant.isOn(.newerObjectsUnnamed) { return }
            return keepUnpruned(subject.name, "it is newer")
        }
        if now.uid == then.uid { revert(subject, now) } else { putBack(subject, then, over: now) }
    }

    private func considerAction(_ subject: Subject, end: Object?, deletes: Bool) {
        let name: ObjectName = subject.name
        if subject.then?.isDerived == true {
            return outcome.leaveOut(name, "it belongs to a controller")
        }
        guard let now: Object = subject.now else {
            guard subject.then != nil else { return }
            return deletes ? restore(subject) : outcome.leaveOut(name, "it was deleted later")
        }
        if let then: Object = subject.then, then.uid != now.uid,
            now.uid == end?.uid || now.kind == .persistentVolumeClaim
        {
            return putBack(subject, then, over: now)
        }
        // Helm knows its objects by name, whatever has become of them since.
        guard now.uid == end?.uid || (end != nil && releases.contain(now)) else {
            let hint: String = subject.then == nil ? "" : "; undo it by name to get the earlier one"
            return outcome.leaveOut(name, "it was created again later" + hint)
        }
        guard subject.then != nil else {
            if !now.isBeingDeleted { remove(created: subject, now) }
            return
        }
        if now.isBeingDeleted, !deletes { return outcome.leaveOut(name, "it was deleted later") }
        revert(subject, now)
    }

    private func remove(created subject: Subject, _ now: Object) {
        let name: ObjectName = subject.name
        let unedited: Object = Reversal(now, without: subject.edits).target
        let isEdited: Bool = !FieldChange.edits(from: unedited, to: now).isEmpty
        if !rewind.prunes, let reason = reasonToKeep(now, isEdited: isEdited) {
            return keepUnpruned(name, reason)
        }
        if isEdited { outcome.notes.append("\(name) is removed with its later edits") }
        removals.append(subject)
    }

    private func reasonToKeep(_ new: Object, isEdited: Bool) -> String? {
        guard releases.contain(new) else {
            if LeaderLock.isIn(new) { return "it holds a leader lock" }
            return new.holdsData ? "it may hold newer data" : isEdited ? "it was edited later" : nil
        }
        if new.isKeptByHelm { return "its chart tells Helm to keep it" }
        return new.holdsData ? "it may hold newer data, but Helm no longer knows it" : nil
    }

    /// Whether a person or a pipeline created the object.
    func wasAskedFor(_ subject: Subject, _ now: Object) -> Bool {
        now.controllerOwner == nil && now.kind != .node && !now.isBeingDeleted
            && now.annotation("pv.kubernetes.io/provisioned-by") == nil && !subject.isByComponent
    }
}
