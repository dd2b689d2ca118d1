import Basics
import Journal
import Kinds
import Objects
import Rewinding
import Views

/// What is kept of one write by a person, a pipeline or a program. It holds no values.
struct ClientWrite: Sendable {
    static let pathsMax: Int = 8
    private static let pathLengthMax: Int = 120

    let subject: ObjectName
    /// The first revision of its commit.
    let start: Int64
    let revision: Int64
    let time: WallTime
    let author: JournalEntry.Author
    let isByProgram: Bool
    let isCreation: Bool
    let isDeletion: Bool
    /// The first fields of an update.
    let paths: [String]
    let record: HelmRecord?
    let release: String?
    /// Set if the write makes a record pending.
    let hooks: HelmHooks?
    /// The object's `generateName`.
    let namePrefix: String?
    /// Whether it can be part of a run of Helm, whatever its client calls itself.
    let mayJoinHelmRun: Bool

    var startsHelmRun: Bool { hooks != nil }
    var isByHelm: Bool { record != nil || author.manager.lowercased().contains("helm") }

    func isListed(in hooks: HelmHooks) -> Bool {
        hooks.lists(
            subject.kind, namespace: subject.namespace, name: subject.name, prefix: namePrefix)
    }

    /// Nil if the change is no part of an action.
    init?(_ change: ObjectChange, start: Int64) {
        guard let time = change.time, let author = change.author,
            let object: Object = change.after ?? change.before
        else { return nil }
        let edits: [FieldChange] = change.before == nil || change.after == nil ? [] : change.edits
        let nature: WriteNature = change.nature
        guard nature == .intent || nature == .state, !change.isEmpty(edits: edits) else {
            return nil
        }
        isByProgram = nature == .state
        (subject, self.start, revision) = (change.subject, start, change.revision)
        (self.time, self.author) = (time, author)
        isCreation = change.before == nil
        isDeletion =
            change.after == nil || (object.isBeingDeleted && change.before?.isBeingDeleted == false)
        paths = edits.prefix(isDeletion ? 0 : Self.pathsMax).map {
            String($0.path.prefix(Self.pathLengthMax))
        }
        record = HelmRecord(object)
        release = HelmRecord.release(of: object)
        let earlier: String? = change.before.flatMap { HelmRecord($0) }?.status
        let starts: Bool = record?.verb != nil && record?.status != earlier
        hooks = starts ? HelmHooks(record: object) : nil
        namePrefix = MetaV1.ObjectMeta(object.metadata).generateName.ifPresent
        mayJoinHelmRun = release != nil || object.annotation("helm.sh/hook") != nil
    }
}

extension JournalEntry.Author {
    /// A controller, or one of the cluster's own processes that writes as a client.
    var isComponent: Bool {
        isController || user == "system:apiserver"
            || ["system:node:", "system:kube-", "system:martlet-"].contains(where: user.hasPrefix)
    }
}

extension ObjectChange {
    /// The fields that differ, without the status.
    var edits: [FieldChange] {
        subject.kind.hasSubresource(.status) ? fields.filter { !$0.isStatus } : fields
    }

    /// As the journal has it. An earlier release did not record how a ServiceAccount signed in, so
    /// there each one counts as a program.
    var nature: WriteNature {
        guard let author else {
            guard let before, let after else { return .intent }
            return WriteNature.isHeartbeat(from: before, to: after) ? .heartbeat : .intent
        }
        if author.isComponent { return .upkeep }
        let writer = WriteNature.Writer(author, isInPod: true, applies: false)
        return author.nature ?? WriteNature(from: before, to: after, by: writer)
    }

    /// The field manager, if an API client wrote this as state.
    var program: String? {
        author?.isComponent == false && nature != .intent ? author?.manager : nil
    }

    /// Whether it is an update that leaves nothing to take back. `edits` are its own.
    func isEmpty(edits: [FieldChange]) -> Bool {
        guard edits.isEmpty, let before, let after else { return false }
        return !after.differsInHelmOwnership(from: before)
    }
}
