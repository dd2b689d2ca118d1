import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Views

/// Reads how the deleted subjects ended, and what else has to return for them to be whole.
extension StateReader {
    struct Ending {
        /// The write that began the deletion, and the one that removed the object.
        let request: ObjectChange
        let removal: ObjectChange
        /// The last revision before the request.
        let intact: Int64
    }

    /// A leader releases its lock in one of its last writes.
    private static let releasesMax: Int = 8

    /// Nil if the history lacks it or cannot be read. Deleting a damaged object and rewinding is
    /// the way to repair it.
    func ending(of name: ObjectName, at end: Int64) async throws(APIError) -> Ending? {
        var timeline = Timeline(past, name, from: end, deletions: [end])
        var removal: ObjectChange?
        do {
            while let change: ObjectChange = try await timeline.next(), let old = change.before {
                removal = removal ?? change
                if old.isBeingDeleted { continue }
                return Ending(
                    request: change, removal: removal ?? change, intact: timeline.position)
            }
        } catch {
            guard error.reason == Past.unreadable else { throw error }
        }
        return nil
    }

    /// Call it when the scope has been added.
    func readEndings() async throws(APIError) {
        func isGone(_ subject: Subject) -> Bool {
            subject.now == nil && subject.then != nil && !rewind.excludes(subject.name)
        }
        guard let base: Int64 = rewind.subjects.filter(isGone).map(\.revision).min() else { return }
        // By namespace, the last revision before its deletion. A namespace precedes its contents.
        var closings: [String: Int64] = [:]
        var cleanups: [Cleanup] = []
        var index: Int = 0
        while index < rewind.subjects.count {
            defer { index += 1 }
            var subject: Subject = rewind.subjects[index]
            guard isGone(subject), let end: Ending = try await lastEnding(of: subject) else {
                continue
            }
            let name: ObjectName = subject.name
            try await read(end, into: &subject, closing: closings[name.namespace])
            rewind.subjects[index] = subject
            if name.kind == .namespace { closings[name.name] = end.intact }
            guard subject.decidingProgram == nil, saved == nil else { continue }
            try await findOrphans(of: subject, end)
            if name.kind == .service, let then = subject.then,
                CoreV1.Service(then).spec.selector.isEmpty
            {
                let lock = ObjectName(.endpoints, namespace: name.namespace, name: name.name)
                try await addCompanion(lock, .state, at: end.intact)
            } else if name.kind.custom != nil, end.removal.program != nil,
                end.request.revision < end.removal.revision, let user = end.removal.author?.user,
                let resource = end.request.before
            {
                cleanups.append((resource, user, end.intact..<end.removal.revision))
            }
        }
        if saved == nil { try await addProgramsObjects(after: base, cleanups, closings) }
    }

    /// An object that an undo has restored goes on living, with the same data, and so does one
    /// that a program has made again beside that data. Any other has the state of other data.
    private func lastEnding(of subject: Subject) async throws(APIError) -> Ending? {
        let name: ObjectName = subject.name
        if saved != nil {
            // Without the backup's data, the objects meet the data that they had last.
            guard rewind.newVolumes.isEmpty,
                let life = try await removals.of(name.key, after: 0).last,
                let end: Ending = try await ending(of: name, at: life.end)
            else { return nil }
            return end.request.before?.uid == subject.then?.uid ? end : nil
        }
        let lives: [Removals.Life] = try await removals.of(name.key, after: subject.revision)
        guard var end: Int64 = lives.first?.end else { return nil }
        for life in lives.dropFirst() where name.kind != .pod && name.kind != .persistentVolumeClaim
        {
            let change: ObjectChange = try await creation(name, nil, at: life.start)
            if !change.isByUndo {
                guard subject.isState, !includesPrograms, change.program != nil,
                    try await !hasLostData(in: name.home, before: life.start)
                else { break }
            }
            end = life.end
        }
        return try await ending(of: name, at: end)
    }

    private func hasLostData(in home: String, before revision: Int64) async throws(APIError) -> Bool
    {
        for subject in rewind.subjects where subject.name.home == home {
            guard [ResourceKind.namespace, .persistentVolumeClaim].contains(subject.name.kind),
                let life = try await removals.of(subject.name.key, after: subject.revision).first
            else { continue }
            if life.end < revision { return true }
        }
        return false
    }

    private func read(_ end: Ending, into subject: inout Subject, closing: Int64?)
        async throws(APIError)
    {
        guard let then: Object = subject.then, var last: Object = end.request.before else { return }
        let name: ObjectName = subject.name
        // The deletion of a namespace is the beginning of that of its contents.
        var intact: Int64 = min(end.intact, max(closing ?? .max, subject.revision))
        subject.isByComponent = end.request.author?.isComponent == true
        if subject.isState, intact == end.intact {
            subject.decidingProgram = sparedProgram(of: end.request)
        }
        if name.kind == .pod || name.kind == .persistentVolumeClaim {
            // Deleting a pod ends its containers, which does not mean that it was done.
            guard let final: Object = end.removal.before, final.uid == then.uid, !subject.isNamed,
                final.kind != .pod || final.deletionGracePeriodSeconds == nil
            else { return }
            return subject.last = final
        }
        if last.revision > intact {
            let earlier: Object? = try await object(name, at: intact)
            if let earlier, !earlier.isBeingDeleted { last = earlier } else { intact = end.intact }
        }
        if LeaderLock.isIn(last), let held: Object = try await lastHeld(name, upTo: end.intact) {
            last = LeaderLock.copy(from: held, to: last)
        }
        guard last != then else { return }
        if subject.isState, saved == nil {
            try await readEditsAmongPrograms(of: &subject, upTo: intact)
        }
        guard
            !subject.programs.isEmpty || name.kind.custom != nil || name.kind == .job
                || LeaderLock.isIn(last)
        else { return }
        for object in [last] + subject.edits.map(\.after) { try Self.charge(object, to: &budget) }
        try memory.hold(last)
        subject.last = last
    }

    /// A free lock would go to whichever member starts first, and that may be a lagging one.
    private func lastHeld(_ name: ObjectName, upTo revision: Int64) async throws(APIError)
        -> Object?
    {
        var timeline = Timeline(past, name, from: revision, deletions: [])
        for _ in 0..<Self.releasesMax {
            guard let version: Object = try await timeline.next()?.after else { break }
            if LeaderLock.holder(of: version) != nil { return version }
        }
        return nil
    }

    // MARK: - What programs had

    /// The revisions in which an operator ran the finalizer of a custom resource that returns.
    private typealias Cleanup = (resource: Object, user: String, revisions: Range<Int64>)

    /// Adds what operators deleted in these cleanups. To a rewind it also adds what programs
    /// created after its time and others deleted, since the last state may name such an object.
    private func addProgramsObjects(
        after base: Int64, _ cleanups: [Cleanup], _ closings: [String: Int64]
    )
        async throws(APIError)
    {
        guard !cleanups.isEmpty || rewound != nil && !includesPrograms else { return }
        let homes: Set<String> = Set(rewind.subjects.map(\.name.home))
        let places = Dictionary(rewind.subjects.enumerated().map { ($1.name, $0) }) { $1 }
        for key in try await removals.keys(in: homes, after: base) {
            guard let name: ObjectName = try await kinds.name(of: key, at: base),
                name.kind.isNamespaced, homes.contains(name.namespace),
                Rewind.keepsOwned(name.kind),
                name.kind != .job
            else { continue }
            let lives: [Removals.Life] = try await removals.of(key, after: base)
            guard let life: Removals.Life = lives.last else { continue }
            var isNewer: Bool = false
            if let rewound, !includesPrograms, life.start > base, !has(name),
                rewound.isEmpty || rewound == name.namespace
            {
                isNewer = try await creation(name, nil, at: lives[0].start).program != nil
            }
            let own: [Cleanup] = cleanups.filter { $0.resource.namespace == name.namespace }
            guard isNewer || !own.isEmpty, let end = try await ending(of: name, at: life.end) else {
                continue
            }
            var isCleanup: Bool = own.contains {
                $0.user == end.request.author?.user && $0.revisions.contains(end.request.revision)
            }
            let isOwned: Bool = end.request.before?.ownerReferences.isEmpty == false
            if isCleanup, !isOwned, rewound == nil, places[name] == nil,
                let part = end.request.before
            {
                isCleanup = try await belongs(part, to: own.map(\.resource), at: end.intact)
            }
            if let index: Int = places[name] {
                guard isCleanup, rewind.subjects[index].now == nil else { continue }
                rewind.subjects[index].decidingProgram = nil
            } else if isCleanup
                || isNewer
                    && (end.request.program == nil || closings[name.namespace] ?? .max < end.intact)
            {
                try await addCompanion(name, isOwned ? .dependent : .state, at: end.intact)
                guard var added: Subject = rewind.subjects.last, added.name == name else {
                    continue
                }
                try await read(end, into: &added, closing: nil)
                added.decidingProgram = nil
                rewind.subjects[rewind.subjects.count - 1] = added
            }
        }
    }

    /// Adds a deleted object that the scope does not name, if the caller may read it.
    private func addCompanion(_ name: ObjectName, _ role: Subject.Role, at revision: Int64)
        async throws(APIError)
    {
        guard !has(name), try await access.reach(name)?.oldest ?? .max <= revision else { return }
        try await ifReadable(name) { () async throws(APIError) in
            let subject: Subject = try await self.subject(name, role, at: revision)
            guard subject.then != nil, subject.now == nil else { return }
            try await access.require(name, at: revision)
            // A database must not start without its lock, so that is never just left out.
            let isNeeded: Bool = subject.isDependent || subject.then.map(LeaderLock.isIn) == true
            guard try await request.caller.may(name.access("create")) || isNeeded else {
                return omissions.append("\(name) is left out: you may not create it")
            }
            try await add(subject)
        }
    }
}
