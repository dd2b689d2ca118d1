import Basics
import Documents
import Journal
import Kinds
import Objects
import Rewinding
import Store

/// Tells what people did to a subject from what programs recorded in it.
extension StateReader {
    /// How many versions are searched for the writes of a field manager.
    private static let recentMax: Int = 64

    /// The program that made the change, unless the user has asked to take that back too.
    func sparedProgram(of change: ObjectChange) -> String? {
        guard includesPrograms, let object: Object = change.after ?? change.before else {
            return change.program
        }
        let isWhole: Bool = change.before == nil || change.after == nil
        return object.controllerOwner != nil || isWhole && LeaderLock.isIn(object)
            ? change.program : nil
    }

    /// Reads the edits after `base` and up to `end`. Those with no other edit between them count
    /// as one. A deletion and the next creation are an edit by the creator.
    ///
    /// With `ofPrograms`, the actions of programs count as edits too.
    func readEdits(
        of subject: inout Subject, after base: Int64, upTo end: Int64? = nil,
        ofPrograms: Bool = false
    ) async throws(APIError) {
        var gaps: [Int64] = []
        if subject.isState, subject.now?.uid != subject.then?.uid {
            gaps = try await removals.of(subject.name.key, after: base).map(\.end)
        }
        var timeline = Timeline(past, subject.name, from: end, deletions: gaps)
        var charged: SizeBudget = budget
        // Most edits begin and end with these, and then share their memory.
        let ends: [Object] = [subject.then, subject.now].compactMap(\.self)
        var (joins, joinsProgram): (Bool, Bool) = (false, false)
        while var change: ObjectChange = try await timeline.next(), change.revision > base {
            try step()
            if change.before == nil { change.before = try await timeline.nextIntactVersion()?.0 }
            guard let before: Object = change.before, let after: Object = change.after else {
                break
            }
            func extend(_ edits: inout [Subject.Edit], joins: Bool) throws(APIError) {
                let start: Object = ends.first { $0 == before } ?? before
                if joins { return edits[edits.count - 1].before = start }
                try Self.charge(after, to: &charged)
                let end: Object? = ends.first { $0 == after }
                if end == nil { try memory.hold(after) }
                if !ends.contains(start) { try memory.hold(start) }
                edits.append(Subject.Edit(before: start, after: end ?? after))
            }
            let nature: WriteNature = change.nature
            let isSpared: Bool =
                !RewindMutant.isOn(.programsRewound) && !(ofPrograms && nature == .state)
            if nature == .heartbeat {
                joins = false
            } else if change.author?.isComponent == true {
                if !change.edits.isEmpty { (joins, joinsProgram) = (false, false) }
            } else if !change.isEmpty(edits: change.edits) {
                if isSpared, let program: String = sparedProgram(of: change) {
                    subject.programs.insert(program)
                    if !subject.isState { try extend(&subject.programEdits, joins: joinsProgram) }
                    (joins, joinsProgram) = (false, true)
                } else {
                    subject.editTime = change.time
                    try extend(&subject.edits, joins: joins)
                    (joins, joinsProgram) = (true, false)
                }
            }
            if before.revision <= base { break }
        }
    }

    /// For an object that was deleted: it needs its single edits only if a program wrote between
    /// them. Otherwise it goes back whole, which also repairs a damaged one.
    func readEditsAmongPrograms(of subject: inout Subject, upTo end: Int64?) async throws(APIError)
    {
        let whole: [ResourceKind] = [.pod, .job, .lease, .persistentVolumeClaim, .persistentVolume]
        guard !whole.contains(subject.name.kind) else { return }
        var read: Subject = subject
        do { try await readEdits(of: &read, after: subject.revision, upTo: end) } catch {
            guard error.reason == Past.unreadable else { throw error }
            return
        }
        if !read.programs.isEmpty { subject = read }
    }

    /// For an action that left the object as `end`: what programs have made of its fields since.
    func readLaterState(of subject: inout Subject, since end: Object) async throws(APIError) {
        guard let then: Object = subject.then, let now: Object = subject.now, now.uid == end.uid
        else { return }
        func places(_ one: Object, _ other: Object) -> Set<Substring> {
            Set(FieldChange.edits(from: one, to: other).map { $0.path.prefix { $0 != "[" } })
        }
        // This spares most undos the walk through every heartbeat since.
        guard !places(then, end).isDisjoint(with: places(end, now)) else { return }
        var later: Subject = subject
        try await readEdits(of: &later, after: end.revision)
        (subject.programs, subject.programEdits) = (later.programs, later.programEdits)
    }

    /// The write that created an object at this revision.
    func creation(_ name: ObjectName, _ object: Object?, at revision: Int64) async throws(APIError)
        -> ObjectChange
    {
        var change = ObjectChange(subject: name, after: object, revision: revision)
        try await past.attribute(&change)
        return change
    }

    /// Notes who created the present object. What an undo restored is still its first creator's.
    func readCreator(of subject: inout Subject, _ now: Object) async throws(APIError) {
        guard let value: KeyValue = try await past.value(now.key, at: past.newest) else { return }
        var change: ObjectChange = try await creation(subject.name, now, at: value.createRevision)
        subject.isByComponent = change.author?.isComponent == true
        subject.editTime = subject.editTime ?? now.creationTimestamp
        guard subject.isState else { return }
        if change.isByUndo, subject.then == nil {
            for life in try await removals.of(now.key, after: subject.revision).reversed()
            where change.isByUndo {
                change = try await creation(subject.name, now, at: life.start)
            }
        }
        subject.decidingProgram = sparedProgram(of: change)
    }

    /// For a restore, which may reach beyond the journal: the field managers of an object that are
    /// not known to write intent.
    func likelyPrograms(in now: Object) async throws(APIError) -> Set<String> {
        var programs: Set<String> = includesPrograms ? [] : now.otherManagers
        var open: Set<String> = programs
        var timeline = Timeline(past, ObjectName(now), deletions: [])
        for _ in 0..<Self.recentMax where !open.isEmpty {
            guard let change: ObjectChange = try await timeline.next() else { break }
            guard let manager: String = change.author?.manager, open.remove(manager) != nil,
                change.program == nil
            else { continue }
            programs.remove(manager)
        }
        return programs
    }
}

extension ObjectChange {
    var isByUndo: Bool { author?.manager == HistoryRequest.undoManager }
}
