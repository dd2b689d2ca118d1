import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Store

/// Which objects a rewind looks at.
extension Rewind {
    /// A namespace with its contents or, for an empty name, the cluster.
    func consider(namespace: String, at base: Int64) async throws(APIError) {
        let home = ObjectName(.namespace, namespace: "", name: namespace)
        if !namespace.isEmpty {
            guard try await past.value(home.key, at: base) != nil else {
                throw HistoryRequest.refusal("\(home) did not exist at revision \(base)")
            }
            let current: Object? = try await past.object(home, at: past.newest)
            if current?.isBeingDeleted == true { throw HistoryRequest.stillDeleting(home) }
            if try await sight.reach(home) != nil || current == nil {
                try await sight.require(home, at: base)
                try await consider(home, at: base)
            }
        }
        try await considerContents(of: namespace, at: base)
        if !namespace.isEmpty { try await noteClusterObjects(of: namespace, at: base) }
    }

    /// A restored namespace must be whole, so there a kind that cannot be read is an error.
    private func considerContents(of namespace: String, at base: Int64) async throws(APIError) {
        var denied: [String] = []
        for kind in try await kinds(in: namespace, at: base) where rewinds(kind, in: namespace) {
            let all = ObjectName(kind, namespace: namespace, name: "")
            if !restoredNamespaces.contains(namespace), try await sight.reach(all) == nil {
                denied.append(kind.qualifiedPlural)
                continue
            }
            for name in try await changed(kind, in: namespace, since: base) {
                try await sight.require(all, at: base)
                try await consider(name, at: base)
            }
        }
        if restoredNamespaces.contains(namespace) || namespace.isEmpty {
            plan.notes.append("events, logs and the files inside containers cannot be restored")
        }
        guard !denied.isEmpty else { return }
        let list: String = denied.joined(separator: ", ")
        plan.notes.append("these kinds are left out for lack of permission to list them: \(list)")
    }

    /// Definitions come before their objects, and namespaces before their contents.
    private func kinds(in namespace: String, at base: Int64) async throws(APIError)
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

    private func changed(
        _ kind: ResourceKind, in namespace: String, since base: Int64
    ) async throws(APIError) -> [ObjectName] {
        var names: [ObjectName] = []
        let range: KeyRange = kind.prefix(namespace: namespace)
        for key in try await past.changedKeys(range, from: base, to: past.newest) {
            if let name: ObjectName = try await kinds.name(of: key, at: base) { names.append(name) }
        }
        return names
    }

    /// Names the changed objects that the namespace's Helm releases have outside of it.
    private func noteClusterObjects(of namespace: String, at base: Int64) async throws(APIError) {
        for kind in Kinds.all where !kind.isNamespaced && kind != .node && rewinds(kind, in: "") {
            let all = ObjectName(kind, namespace: "", name: "")
            guard try await sight.reach(all) != nil else { continue }
            for name in try await changed(kind, in: "", since: base) where takes(name) {
                var change = ObjectChange(subject: name)
                change.before = try await object(name, at: base)
                change.after = try await object(name, at: past.newest)
                guard let object: Object = change.after ?? change.before,
                    HelmRecord.release(of: object)?.hasPrefix(namespace + "/") == true,
                    !change.edits.isEmpty
                else { continue }
                try await sight.require(all, at: base)
                plan.leaveOut(name, "it is outside the namespace; use --change or -A")
            }
        }
    }

    // MARK: - Deleted namespaces and definitions

    /// A deleted namespace or definition with all that it held at the revision. `action` deleted
    /// it, and may have deleted some of its contents first.
    func consider(
        deleted root: Object, at base: Int64, by action: Action?
    ) async throws(APIError) {
        _ = takes(ObjectName(root))
        try await restore(root, at: base)
        for write in action?.writes ?? [] where write.isDeletion && write.start <= base {
            let name: ObjectName = write.subject
            let container: String =
                root.kind == .namespace ? name.namespace : name.kind.qualifiedPlural
            guard container == root.name else { continue }
            try await sight.require(name, at: write.start - 1)
            try await consider(name, at: write.start - 1)
        }
        try await considerContents(of: root, at: base)
        if root.kind == .namespace, let action, action.first.start <= base {
            try await considerDependents(in: root.name, at: action.first.start - 1)
        }
    }

    private func considerContents(of root: Object, at base: Int64) async throws(APIError) {
        if root.kind == .namespace { return try await considerContents(of: root.name, at: base) }
        guard let kind: ResourceKind = try await kinds.kind(root.name, at: base) else { return }
        let all = ObjectName(kind, namespace: "", name: "")
        guard try await sight.reach(all) != nil else {
            return plan.notes.append(
                "\(root.name) are left out for lack of permission to list them")
        }
        for name in try await changed(kind, in: "", since: base) {
            try await sight.require(all, at: base)
            try await consider(name, at: base)
        }
    }

    /// What the garbage collector took with the objects that come back, such as their claims.
    private func considerDependents(in namespace: String, at base: Int64) async throws(APIError) {
        for kind in try await kinds(in: namespace, at: base)
        where kind != .pod && kind != .endpointSlice && rewinds(kind, in: namespace) {
            let all = ObjectName(kind, namespace: namespace, name: "")
            guard Kinds.all.contains(kind) || definitions[kind.qualifiedPlural] != nil,
                try await sight.reach(all)?.oldest ?? .max <= base
            else { continue }
            for name in try await changed(kind, in: namespace, since: base) {
                guard let then: Object = try await object(name, at: base), !then.isBeingDeleted,
                    !then.ownerReferences.isEmpty
                else { continue }
                let now: Object? = try await object(name, at: past.newest)
                let isHeld: Bool = kind == .persistentVolumeClaim && now?.isBeingDeleted == true
                guard now == nil || isHeld, takes(name) else { continue }
                try await sight.require(all, at: base)
                if let now {
                    try await rescue(now, over: now, at: base, needsOwner: true)
                } else {
                    try await restore(then, at: base, needsOwner: true)
                }
            }
        }
    }

    // MARK: - One action

    /// Takes back the writes of one action, and keeps what others did before and after.
    func consider(_ action: Action) async throws(APIError) {
        let groups: [[ClientWrite]] = action.writesByObject
        for writes in groups { try await sight.require(writes[0].subject, at: writes[0].start - 1) }
        if let record: HelmRecord = action.record,
            try await past.value(record.successor.key, at: past.newest) != nil
        {
            throw HistoryRequest.refusal(
                "the release \(record.name) has a later revision; undo that change first, or "
                    + "rewind to \(action.first.start - 1)")
        }
        func isContainer(_ writes: [ClientWrite]) -> Bool {
            [.namespace, .customResourceDefinition].contains(writes[0].subject.kind)
        }
        for writes in groups.filter(isContainer) + groups.filter({ !isContainer($0) }) {
            try await consider(writes)
        }
        let restored: [Restoration.Item] = returning
        for item in restored
        where [.namespace, .customResourceDefinition].contains(item.object.kind) {
            try await considerContents(of: item.object, at: item.revision)
        }
        for namespace in Set(restored.map(\.object.namespace)).sorted() where !namespace.isEmpty {
            try await considerDependents(in: namespace, at: action.first.start - 1)
        }
    }

    /// `writes` are those of one action to one object.
    private func consider(_ writes: [ClientWrite]) async throws(APIError) {
        let (name, base): (ObjectName, Int64) = (writes[0].subject, writes[0].start - 1)
        guard takes(name) else { return plan.leaveOut(name, "its kind is not rewound") }
        let then: Object? = try await object(name, at: base)
        let end: Object? = try await object(name, at: writes[writes.count - 1].revision)
        let isDeleted: Bool = writes.contains(where: \.isDeletion)
        if let then, Self.isDerived(then) {
            return plan.leaveOut(name, "it belongs to a controller")
        }
        guard let now: Object = try await object(name, at: past.newest) else {
            guard let then else { return }
            guard isDeleted else { return plan.leaveOut(name, "it was deleted later") }
            return try await restore(then, at: base)
        }
        if let then, then.uid != now.uid, now.uid == end?.uid || now.kind == .persistentVolumeClaim
        {
            return try await putBack(then, over: now, at: base)
        }
        guard now.uid == end?.uid else { return plan.leaveOut(name, "it was created again later") }
        guard then != nil else {
            let holdsData: Bool = [
                .namespace, .customResourceDefinition, .persistentVolumeClaim, .persistentVolume,
            ].contains(now.kind)
            if now.isBeingDeleted { return }
            if prunes || !holdsData { return try remove(now) }
            return plan.leaveOut(name, "it may hold newer data; --prune removes it")
        }
        if now.isBeingDeleted, !isDeleted { return plan.leaveOut(name, "it was deleted later") }
        var reversal = Reversal(try await now.presented(as: now.kind))
        for write in writes.reversed() {
            guard let before: Object = try await object(name, at: write.start - 1),
                let after: Object = try await object(name, at: write.revision)
            else { continue }
            try await reversal.takeBack(from: before, to: after)
        }
        let later = Set(ObjectChange(subject: name, before: end, after: now).edits.map(\.path))
        let own: [FieldChange] = ObjectChange(subject: name, before: then, after: end).edits
        if let field: FieldChange = own.first(where: { later.contains($0.path) }) {
            plan.notes.append("\(name): a later change of \(field.path) is overwritten")
        }
        try await revert(reversal, at: base)
    }
}
