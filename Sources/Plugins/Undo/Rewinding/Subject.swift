package import Basics
import Documents
import Kinds
package import Objects
import Views

/// One name in the scope of an undo: what it held then, what it holds now, and how that came.
///
/// If `then` and `now` are custom resources, they and the edits must be in one version.
package struct Subject: Sendable {
    /// Why it is in the scope.
    package enum Role: Sendable {
        /// Its namespace or the cluster goes back in time.
        case state
        /// One action wrote it, and left it as `end`. Later work stays.
        case action(end: Object?, deletes: Bool)
        /// The user named it, to take back one edit or its deletion.
        case edit
        /// The user named it, to go back to one version.
        case version
        /// It comes back only if it went with another subject.
        case dependent
    }

    package struct Edit: Sendable {
        package var before: Object
        package var after: Object

        package init(before: Object, after: Object) { (self.before, self.after) = (before, after) }
    }

    package let name: ObjectName
    package let role: Role
    /// The revision at which `then` was read.
    package let revision: Int64
    package var then: Object?
    package var now: Object?
    /// What to take back from `now`, newest first. A controller's edits do not belong here. For
    /// an object that was created again, none stands for the whole difference. For one that an
    /// action created, these are the later edits, which would be lost with it.
    package var edits: [Edit] = []
    /// When the first of the edits was made.
    package var editTime: WallTime?
    /// How a deleted object was when its deletion began. A pod or a claim is as it was at its end.
    package var last: Object?
    /// The field managers of the programs whose edits stay.
    package var programs: Set<String> = []
    /// For an action: what those programs have edited since, newest first.
    package var programEdits: [Edit] = []
    /// The program that created `now` or else deleted the object, if that is to stay.
    package var decidingProgram: String?
    /// Whether the user named a version or a write of a leader lock, and so asked to move it.
    package var movesLock: Bool = false
    /// Whether one of the cluster's components created `now` or else deleted the object.
    package var isByComponent: Bool = false
    /// Whether `now` is a newer record of a Helm release that existed then.
    package var supersedesRelease: Bool = false

    package init(_ name: ObjectName, _ role: Role, then: Object?, at revision: Int64, now: Object?)
    {
        self.name = name
        self.role = role
        self.revision = revision
        self.then = then
        self.now = now
    }

    /// The subjects of a rewind between two states, with every difference as a client's edit.
    package static func between(_ then: [Object], at revision: Int64, and now: [Object])
        -> [Subject]
    {
        let old: [ObjectName: Object] = Dictionary(then.map { (ObjectName($0), $0) }) { $1 }
        let new: [ObjectName: Object] = Dictionary(now.map { (ObjectName($0), $0) }) { $1 }
        let names: [ObjectName] = then.map { ObjectName($0) }
        var subjects: [Subject] = []
        for name in names + now.map({ ObjectName($0) }).filter({ old[$0] == nil })
        where Rewind.covers(name.kind) {
            var subject = Subject(name, .state, then: old[name], at: revision, now: new[name])
            if let before: Object = old[name], let after: Object = new[name] {
                subject.edits = [Edit(before: before, after: after)]
            }
            if subject.mayNeedRewind { subjects.append(subject) }
        }
        return subjects
    }

    /// False if a rewind has nothing to write or to say about it, whatever its edits were.
    package var mayNeedRewind: Bool {
        if now?.isDerived == true { return false }
        guard let then else { return now != nil && now?.controllerOwner == nil }
        guard !then.isBeingDeleted, !then.isDerived else { return false }
        guard let now, now.uid == then.uid else { return true }
        return !FieldChange.edits(from: then, to: now).isEmpty
            || now.differsInHelmOwnership(from: then)
    }

    package var isNamed: Bool {
        switch role {
        case .edit, .version: true
        case .state, .action, .dependent: false
        }
    }

    package var isState: Bool { if case .state = role { true } else { false } }
    package var isDependent: Bool { if case .dependent = role { true } else { false } }
}
