import Basics
import Documents
import Journal
import Kinds
package import Objects
import Views

/// Leaves the state of running programs alone. The world has acted on a lock, a status or an
/// issued key, so an earlier value would tell the program something that is no longer true.
extension Rewinder {
    private static let hint: String = "; --include-programs takes that back"

    /// For a rewind: true, with a note, if a program has created or deleted the object.
    func staysAsProgramLeftIt(_ subject: Subject) -> Bool {
        guard let program: String = subject.decidingProgram,
            let object: Object = subject.now ?? subject.then,
            !RewindMutant.isOn(
                subject.now == nil ? .programsDeletionsUndone : .programsObjectsPruned)
        else { return false }
        if object.isStorage, subject.then != nil {
            // An operator deletes or replaces claims because its resource tells it to.
            if subject.now != nil || undoesCustomResource(in: object.namespace) { return false }
        } else if object.controllerOwner != nil || object.isBeingDeleted {
            return false
        }
        let deed: String = subject.now == nil ? "deleted" : "created"
        outcome.leaveOut(
            subject.name,
            "the program \(program) \(deed) it" + (LeaderLock.isIn(object) ? "" : Self.hint))
        return true
    }

    private func undoesCustomResource(in namespace: String) -> Bool {
        rewind.subjects.contains {
            $0.name.kind.custom != nil && $0.name.namespace == namespace
                && $0.decidingProgram == nil && ($0.now == nil || !$0.edits.isEmpty)
        }
    }

    /// Whether Helm gets its fields back from whoever took them over. A program's key stays.
    func followsRelease(_ object: Object) -> Bool {
        object.kind != .secret && releases.contain(object)
    }

    /// Takes out of an update what would overwrite state, and returns the paths of those fields.
    func keepState(_ target: inout Object, of subject: Subject, _ now: Object) -> [String] {
        let wanted: Object = target
        if !subject.programEdits.isEmpty, !followsRelease(now) {
            // Undoing the removal of the programs' values puts just these values into the target.
            let bare = Reversal(now, without: subject.programEdits, keepsLater: true).target
            target = Reversal(target, without: [Subject.Edit(before: now, after: bare)]).target
            let paths: [String] = FieldChange.between(wanted.json, target.json).map(\.path)
            if !paths.isEmpty {
                outcome.addRemainder(
                    subject.name,
                    "keeps \(Self.listed(paths)), which \(authors(subject)) wrote later" + Self.hint
                )
            }
        }
        if subject.isState, now.kind.custom != nil { target.json["status"] = AnyKind(now).status }
        let locked: Object = LeaderLock.copy(from: now, to: target)
        if locked != target, subject.movesLock {
            outcome.consequences.append(
                "the leader lock in \(subject.name) goes back to "
                    + "\(LeaderLock.holder(of: target) ?? "having no holder"); a database can lose "
                    + "what it has written since")
        } else if locked != target, !RewindMutant.isOn(.lockHandedBack) {
            target = locked
            outcome.addRemainder(subject.name, "keeps its present leader lock")
        }
        return FieldChange.between(wanted.json, target.json).map(\.path)
    }

    /// Lists what a rewind leaves because programs wrote it.
    func nameState(in target: Object, of subject: Subject) {
        guard let then: Object = subject.then else { return }
        func paths(_ object: Object) -> [String] {
            FieldChange.between(then.json, object.json).filter { !$0.isStatus }.map(\.path)
                .filter { $0 != "metadata.finalizers" && !$0.hasPrefix("metadata.ownerRef") }
        }
        let all: [String] = paths(target)
        guard !all.isEmpty else { return }
        let canGoBack: Bool =
            target.controllerOwner == nil && !paths(LeaderLock.copy(from: then, to: target)).isEmpty
        outcome.addRemainder(
            subject.name,
            "still differs in \(Self.listed(all)), which \(authors(subject)) wrote"
                + (canGoBack ? Self.hint : ""))
    }

    private func authors(_ subject: Subject) -> String {
        "the program\(subject.programs.count == 1 ? "" : "s") "
            + Self.listed(subject.programs.sorted())
    }

    // MARK: - Deleted objects

    /// Gives an object that returns the state that it had last. True if that includes a status.
    func addLastState(to object: inout Object, of subject: Subject) -> Bool {
        let then: Object = object
        let last: Object = RewindMutant.isOn(.deletedStateIsStale) ? then : subject.last ?? then
        if subject.isState, !subject.programs.isEmpty {
            object.json = Reversal(last, without: subject.edits, keepsLater: true).target.json
            object.meta.uid = then.uid
            object.ownerReferences = then.ownerReferences
            nameState(in: object, of: subject)
        }
        if !subject.movesLock { object = LeaderLock.copy(from: last, to: object) }
        if object.kind == .job {
            guard last.hasFinished, !RewindMutant.isOn(.finishedJobRunsAgain) else { return false }
        } else if object.kind.custom == nil || RewindMutant.isOn(.statusForgotten) {
            return false
        }
        let isSubresource: Bool = object.kind.hasSubresource(.status)
        guard isSubresource || !subject.isNamed else { return false }
        object.json["status"] = AnyKind(last).status
        guard isSubresource, AnyKind(last).status != nil else { return false }
        var isEdited: Bool = FieldChange.edits(from: last, to: object).contains {
            !$0.path.hasPrefix("metadata")
        }
        // The status may be an approval, so it goes with other values only as an edit would.
        if isEdited, object.kind != .job,
            !may("update", subject.name) && !may("patch", subject.name)
                || rejection(of: object, over: object.withContent(of: last)) != nil
        {
            (object, isEdited) = (object.withContent(of: last), false)
            outcome.addRemainder(
                subject.name, "returns as it was when it was deleted: you could not edit it back")
        }
        // An operator passes over a generation that the status calls observed.
        let isFinalized: Bool = object.kind != .job && !last.finalizers.isEmpty
        if isFinalized {
            outcome.consequences.append(
                "what the finalizer of \(subject.name) has removed, such as a database or a "
                    + "bucket, does not return unless it is an object of the cluster")
        }
        object.meta.generation = last.generation.saturatingAdd(isEdited || isFinalized ? 1 : 0)
        object.meta.managedFields =
            object.meta.managedFields.filter { $0.subresource != "status" }
            + last.meta.managedFields.filter { $0.subresource == "status" }
        return true
    }

    /// An editor may delete a Service, and its Endpoints with it, but may not direct traffic. So a
    /// lock that went that way returns without its addresses, which its holder writes again.
    func entailLock(_ lock: inout Object) {
        let name = ObjectName(lock)
        let service = ObjectName(.service, namespace: lock.namespace, name: lock.name)
        guard LeaderLock.isIn(lock), !may("create", name),
            rewind.subjects.contains(where: { $0.name == name && $0.isByComponent }),
            returns.contains(where: { ObjectName($0.object) == service })
        else { return }
        lock.json["subsets"] = nil
        outcome.entailed.insert(name)
        outcome.notes.append("\(name) returns with its leader lock, but without its addresses")
    }

    // MARK: - Restored volumes

    /// Why a claim cannot get its earlier volume: the application was installed again, and its new
    /// custom resource or lock would promote a member that does not have the earlier data.
    func newInstallation(over then: Object) -> String? {
        for subject in rewind.subjects {
            guard let old: Object = subject.then, let new: Object = subject.now, old.uid != new.uid
            else { continue }
            let remedy: String
            if old.kind.custom != nil, then.ownerReferences.contains(where: { $0.uid == old.uid }) {
                remedy = "delete it"
            } else if old.namespace == then.namespace, restoredPrograms.isEmpty,
                [old, new].contains(where: then.belongsToHolder)
            {
                remedy = "delete it with its holder's workload and claims"
            } else {
                continue
            }
            return "\(subject.name) was created again, and has the state of other data; "
                + "\(remedy), and then rewind to \(subject.revision)"
        }
        return nil
    }

    /// A lock describes its holder's data. If a restore or its undo swaps that data, the state of
    /// the same program has to match it.
    func findRestoredPrograms() {
        var swapped: Set<ObjectName> = Set(rewind.newVolumes.keys)
        for subject in rewind.subjects where rewind.prunes && !rewind.excludes(subject.name) {
            guard case .action(let end?, _) = subject.role, end.uid == subject.now?.uid,
                let earlier = subject.then?.namedVolume, earlier != end.namedVolume
            else { continue }
            swapped.insert(subject.name)
        }
        for subject in rewind.subjects where !swapped.isEmpty {
            guard let then: Object = subject.then, let holder = LeaderLock.holder(of: then) else {
                continue
            }
            // client-go appends a random part to the name of the pod.
            let name = String(holder.prefix { $0 != "_" })
            let pod = ObjectName(.pod, namespace: then.namespace, name: name)
            let claims = (object(pod, at: subject.revision)?.claimNames ?? []).map {
                ObjectName(.persistentVolumeClaim, namespace: then.namespace, name: $0)
            }
            if !swapped.isDisjoint(with: claims) { restoredPrograms.formUnion(then.otherManagers) }
        }
    }

    /// The subject without protection, if it holds the state of a program whose data is swapped.
    func followingData(_ subject: Subject) -> Subject {
        guard !restoredPrograms.isEmpty, let then: Object = subject.then,
            let now: Object = subject.now, LeaderLock.isIn(then) || LeaderLock.isIn(now),
            !restoredPrograms.isDisjoint(with: then.otherManagers.union(now.otherManagers))
        else { return subject }
        var whole = Subject(subject.name, subject.role, then: then, at: subject.revision, now: now)
        (whole.edits, whole.movesLock) = ([Subject.Edit(before: then, after: now)], true)
        return whole
    }
}

extension Object {
    /// Whether this is a claim that a StatefulSet has named after the pod which holds the lock.
    package func belongsToHolder(of lock: Object) -> Bool {
        guard let holder: String = LeaderLock.holder(of: lock) else { return false }
        // client-go appends a random part to the name of the pod.
        return name.hasSuffix("-" + holder.prefix { $0 != "_" })
    }

    /// Its field managers other than kubectl, Helm and the cluster's components.
    package var otherManagers: Set<String> {
        Set(meta.managedFields.map(\.manager)).filter {
            !WriteNature.Writer.isTool(manager: $0) && !Self.components.contains($0)
        }
    }

    private static let components: Set<String> = [
        "kube-controller-manager", "kube-scheduler", "kubelet", "before-first-apply",
    ]

    fileprivate func withContent(of other: Object) -> Object {
        var result: Object = self
        result.json = other.json
        result.metadata = metadata
        return result
    }
}
