import Kinds
package import Objects

/// An undo of any form, as a pure function from states and a scope to writes and notes.
///
/// It takes back what clients asked for. What controllers made of that, they redo by themselves,
/// and what programs have recorded stays. See docs/reference/undo.md.
package struct Rewind: Sendable {
    package enum Decision: Sendable {
        /// Add the answers to the surroundings, and ask again.
        case needs(Set<Surroundings.Question>)
        case done(Outcome)
    }

    package static let retainAdvice: String =
        "to keep the data of a volume that is not local, set its reclaim policy to Retain now"
    /// These describe what is running, not what was asked for.
    private static let transientKinds: Set<ResourceKind> = [
        .event, .lease, .csiNode, .csiStorageCapacity, .volumeAttachment, .resourceSlice,
        .ipAddress, .certificateSigningRequest,
    ]

    /// Each name at most once.
    package var subjects: [Subject]
    /// Whether newer objects may be removed, and data with them.
    package var prunes: Bool = false
    /// By kind and name, in any namespace. An empty name stands for all objects of the kind.
    package var excluded: [ObjectName] = []
    /// False if controllers may act between the writes.
    package var isOneCommit: Bool = true
    /// Whether a claim may return without its data. Otherwise that refuses the undo.
    package var allowsMissingData: Bool = false
    /// By claim: the volume that it gets in place of its earlier one. Each must be a subject.
    package var newVolumes: [ObjectName: NewVolume] = [:]
    /// Whether the subjects are copies under new names, which were never deleted.
    package var isCopy: Bool = false
    /// Living objects that lost this link to an owner when it was deleted.
    package var orphans: [(object: Object, owner: ObjectName, link: OwnerReference)] = []

    package init(_ subjects: [Subject] = []) { self.subjects = subjects }

    /// Whether objects of the kind belong among the subjects of a rewind.
    package static func covers(_ kind: ResourceKind) -> Bool { !transientKinds.contains(kind) }

    /// Whether an undo looks after the dependents of this kind. Controllers make the others again.
    package static func keepsOwned(_ kind: ResourceKind) -> Bool {
        covers(kind) && kind != .pod && kind != .endpointSlice
    }

    /// Of an excluded subject only the metadata is looked at.
    package func excludes(_ name: ObjectName) -> Bool {
        excluded.contains { $0.kind == name.kind && ($0.name.isEmpty || $0.name == name.name) }
    }

    /// The same arguments give the same decision. `seed` chooses the UIDs of restored objects.
    package func decide(in surroundings: Surroundings, seed: UInt64) -> Decision {
        let rewinder = Rewinder(self, surroundings, seed: seed)
        rewinder.run()
        return rewinder.unanswered.isEmpty ? .done(rewinder.outcome) : .needs(rewinder.unanswered)
    }
}
