import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Store
import Views

/// Which objects an undo looks at.
extension StateReader {
    /// For more keys than these, it costs less to compare all keys of their kind.
    private static let singleKeysMax: Int = 32

    /// A namespace with its contents or, for an empty name, the cluster.
    func add(namespace: String, at base: Int64) async throws(APIError) {
        let home = ObjectName(.namespace, namespace: "", name: namespace)
        rewound = namespace
        if !namespace.isEmpty {
            guard try await past.value(home.key, at: base) != nil else {
                throw try await past.absent(home, at: base)
            }
            let current: Object? = try await past.object(home, at: past.newest)
            if current?.isBeingDeleted == true { throw .stillDeleting(home) }
            if try await access.reach(home) != nil || current == nil {
                try await access.require(home, at: base)
                try await addState(home, at: base)
            }
        }
        try await addContents(of: namespace, at: base)
        try await requireNoHelmRun(at: base)
        if !namespace.isEmpty { try await addReleaseParts(outside: namespace, at: base) }
    }

    /// A restored namespace must be whole, so there a kind that cannot be read is an error.
    private func addContents(of namespace: String, at base: Int64) async throws(APIError) {
        var denied: [String] = []
        for kind in try await allKinds(in: namespace, at: base) where covers(kind, in: namespace) {
            let all = ObjectName(kind, namespace: namespace, name: "")
            if !deletedNamespaces.contains(namespace), try await access.reach(all) == nil {
                denied.append(kind.qualifiedPlural)
                continue
            }
            for name in try await changed(kind, in: namespace, since: base) {
                try await access.require(all, at: base)
                try await addState(name, at: base)
            }
        }
        if deletedNamespaces.contains(namespace) || namespace.isEmpty {
            notes.append("events, logs and the files inside containers cannot be restored")
        }
        guard !denied.isEmpty else { return }
        let list: String = denied.joined(separator: ", ")
        omissions.append("these kinds are left out for lack of permission to list them: \(list)")
    }

    /// Definitions come before their objects, and namespaces before their contents.
    func allKinds(in namespace: String, at base: Int64) async throws(APIError)
        -> [ResourceKind]
    {
        let first: [ResourceKind] = [.namespace, .customResourceDefinition]
        var result: [ResourceKind] = first + Kinds.all.filter { !first.contains($0) }
        for lost in try await past.lostKinds(in: namespace, at: base) {
            let definition: String = "\(lost.resource).\(lost.group)"
            if let kind = try await kinds.kind(definition, at: base) { result.append(kind) }
        }
        return result.filter { namespace.isEmpty || $0.isNamespaced }
    }

    /// `written` are the keys of that kind which have been written since, if those are known.
    func changed(
        _ kind: ResourceKind, in namespace: String, since base: Int64, among written: [Bytes]? = nil
    ) async throws(APIError) -> [ObjectName] {
        var ranges: [KeyRange] = [kind.prefix(namespace: namespace)]
        if let keys: Set<Bytes> = written.map(Set.init), keys.count <= Self.singleKeysMax {
            ranges = keys.sorted(by: isOrderedBefore).map(KeyRange.key)
        }
        var keys: [Bytes] = []
        for range in ranges {
            keys += try await past.changedKeys(range, from: base, to: past.newest)
        }
        var names: [ObjectName] = []
        for key in keys {
            if let name: ObjectName = try await kinds.name(of: key, at: base) { names.append(name) }
        }
        return names
    }

    // MARK: - Deleted namespaces and definitions

    /// A deleted namespace or definition with all that it held. `action` deleted it, and may have
    /// deleted some of its contents first.
    func add(container: Subject, deletedBy action: Action?) async throws(APIError) {
        let (root, base): (ObjectName, Int64) = (container.name, container.revision)
        try await add(container)
        for write in action?.writes ?? [] where write.isDeletion && write.start <= base {
            let name: ObjectName = write.subject
            let outer: String = root.kind == .namespace ? name.namespace : name.kind.qualifiedPlural
            guard outer == root.name else { continue }
            try await access.require(name, at: write.start - 1)
            try await addState(name, at: write.start - 1)
        }
        try await addContents(of: root, at: base)
        if root.kind == .namespace, let action, action.first.start <= base {
            try await addDependents(at: action.first.start - 1)
        }
    }

    private func addContents(of root: ObjectName, at base: Int64) async throws(APIError) {
        if root.kind == .namespace { return try await addContents(of: root.name, at: base) }
        guard let kind: ResourceKind = try await kinds.kind(root.name, at: base) else { return }
        let all = ObjectName(kind, namespace: "", name: "")
        guard try await access.reach(all) != nil else {
            return omissions.append("\(root.name) are left out for lack of permission to list them")
        }
        for name in try await changed(kind, in: "", since: base) {
            try await access.require(all, at: base)
            try await addState(name, at: base)
        }
    }

    // MARK: - Dependents

    /// What the garbage collector or a retention policy may have taken with the subjects.
    func addDependents(at base: Int64) async throws(APIError) {
        let gone: [Object] = rewind.subjects.filter { $0.now?.uid != $0.then?.uid }
            .compactMap(\.then)
        let sets: Set<String> = Set(
            rewind.subjects.compactMap(\.then)
                .filter { !AppsV1.StatefulSet($0).spec.volumeClaimTemplates.isEmpty }.map(
                    \.namespace))
        // An operator's object of the cluster owns objects in any namespace.
        var homes: Set<String> = Set(
            gone.filter { $0.kind.isNamespaced || $0.kind.custom != nil }.map(\.namespace))
        if homes.contains("") { homes = [""] }
        var wanted: [ObjectName] = []
        var byOwner: [String: [(name: ObjectName, uid: String)]] = [:]
        for home in homes.union(sets).sorted() {
            var searched: [ResourceKind] = [.persistentVolumeClaim]
            if homes.contains(home) { searched = try await allKinds(in: home, at: base) }
            for kind in searched
            where kind != .pod && kind != .endpointSlice && covers(kind, in: home) {
                let mayBeMembers: Bool = kind == .persistentVolumeClaim && sets.contains(home)
                let all = ObjectName(kind, namespace: home, name: "")
                guard try await access.reach(all)?.oldest ?? .max <= base else {
                    if mayBeMembers { omissions.append(Self.hiddenClaims) }
                    continue
                }
                for name in try await changed(kind, in: home, since: base) where !has(name) {
                    var found: Object?
                    try await ifReadable(name) { () async throws(APIError) in
                        found = try await object(name, at: base)
                    }
                    guard let then: Object = found, !then.isBeingDeleted else { continue }
                    if mayBeMembers { wanted.append(name) }
                    for owner in then.ownerReferences {
                        byOwner[owner.uid, default: []].append((name, then.uid))
                    }
                }
            }
        }
        var owners: [String] = gone.map(\.uid)
        while let uid: String = owners.popLast() {
            for dependent in byOwner.removeValue(forKey: uid) ?? [] {
                wanted.append(dependent.name)
                owners.append(dependent.uid)
            }
        }
        for name in wanted where takes(name) {
            try await ifReadable(name) { () async throws(APIError) in
                let subject: Subject = try await self.subject(name, .dependent, at: base)
                guard subject.now == nil || name.kind == .persistentVolumeClaim else { return }
                try await access.require(
                    ObjectName(name.kind, namespace: name.namespace, name: ""), at: base)
                try await add(subject)
            }
        }
    }

    private static let hiddenClaims: String =
        "a StatefulSet's deleted claims, if any, are left out for lack of permission to list them"

    // MARK: - One action

    /// The writes of one action, and what went with the objects that it deleted.
    func add(_ action: Action) async throws(APIError) {
        var groups: [[ClientWrite]] = []
        for writes in action.writesByObject {
            let first: ClientWrite = writes[0]
            // A volume that an undo wrote for its claim follows that claim again.
            if first.subject.kind == .persistentVolume,
                first.author.manager == HistoryRequest.undoManager,
                try await access.reach(first.subject) == nil
            {
                continue
            }
            try await access.require(first.subject, at: first.start - 1)
            groups.append(writes)
        }
        try await requireLatestOfItsReleases(action)
        func isContainer(_ name: ObjectName) -> Bool {
            name.kind == .namespace || name.kind == .customResourceDefinition
        }
        var deleted: [Subject] = []
        for writes in groups where isContainer(writes[0].subject) {
            guard let subject: Subject = try await add(writes: writes), subject.then != nil,
                subject.now == nil, writes.contains(where: \.isDeletion),
                !rewind.excludes(subject.name)
            else { continue }
            deleted.append(subject)
        }
        for writes in groups where !isContainer(writes[0].subject) { try await add(writes: writes) }
        for subject in deleted { try await addContents(of: subject.name, at: subject.revision) }
        try await addDependents(at: action.first.start - 1)
    }

    /// `writes` are those of one action to one object.
    @discardableResult
    private func add(writes: [ClientWrite]) async throws(APIError) -> Subject? {
        let name: ObjectName = writes[0].subject
        guard takes(name) else {
            omissions.append("\(name) is left out: its kind is not rewound")
            return nil
        }
        let end: Object? = try await object(name, at: writes[writes.count - 1].revision)
        let role: Subject.Role = .action(end: end, deletes: writes.contains(where: \.isDeletion))
        var subject: Subject = try await self.subject(name, role, at: writes[0].start - 1)
        subject.editTime = writes[0].time
        if let then: Object = subject.then, let end, then.uid != end.uid {
            subject.edits = [Subject.Edit(before: then, after: end)]
        } else if subject.then == nil, let end, let now = subject.now, now.uid == end.uid {
            // Each run of Helm edits the record before its own.
            if HelmRecord(now) == nil {
                try await readEdits(of: &subject, after: end.revision, ofPrograms: true)
            }
        } else if subject.then != nil, subject.now != nil {
            for write in writes.reversed() {
                guard let before: Object = try await object(name, at: write.start - 1),
                    let after: Object = try await object(name, at: write.revision)
                else { continue }
                subject.edits.append(Subject.Edit(before: before, after: after))
            }
        }
        if let end, !writes[0].isByProgram { try await readLaterState(of: &subject, since: end) }
        try await add(subject)
        return subject
    }
}
