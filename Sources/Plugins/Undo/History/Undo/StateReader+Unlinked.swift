import Basics
import Documents
import Journal
import Kinds
import Objects
import Rewinding
import Store
import Views

/// What happened at the same time as a change is no part of its undo, unless something links them.
extension StateReader {
    /// A client that names no session has an action for each write. This names those next to the
    /// undone one, because the user may have taken them for one command.
    func noteUnlinkedWrites(beside action: Action) async throws(APIError) {
        let first = action.first
        guard first.author.session == nil, action.record == nil else { return }
        let low = try await past.revision(at: first.time.adding(seconds: -2))
        let high = try await past.revision(at: action.last.time.adding(seconds: 2))
        var scan = WriteScan(
            past, from: high, namespace: first.subject.home, client: Action.Client(first.author))
        while try await scan.advance(to: low) {}
        var names: [String] = []
        for write in scan.writes where !has(write.subject) {
            guard try await access.reach(write.subject)?.oldest ?? .max < write.start else {
                continue
            }
            names.append("\(write.subject) (change \(write.start))")
        }
        guard !names.isEmpty else { return }
        omissions.append(
            "what \(first.author.manager) wrote at about the same time is left out, because "
                + "nothing links it to this change: \(Wording.list(names)); a rewind to an earlier "
                + "time takes all of it back")
    }

    /// Whether an object that an operator deleted while it finalized these resources was theirs,
    /// and not that of another resource in the namespace.
    func belongs(_ part: Object, to resources: [Object], at revision: Int64) async throws(APIError)
        -> Bool
    {
        var others: [Object] = []
        for kind in Set(resources.map(\.kind)) {
            let range = kind.prefix(namespace: part.namespace)
            try await past.scan(RangeRequest(range, revision: revision)) {
                (value: KeyValue) throws(APIError) in
                try step()
                guard let other = try Past.decode(value, kind),
                    !resources.contains(where: { $0.uid == other.uid })
                else { return }
                others.append(other)
            }
        }
        guard let theirs = others.map(part.linkStrength).max(),
            let ours = resources.map(part.linkStrength).max()
        else { return true }
        let name = ObjectName(part)
        if ours == theirs, try await access.reach(name)?.oldest ?? .max <= revision {
            omissions.append(
                "\(name) is left out: the operator deleted it at the same time, but nothing says "
                    + "for which resource; undo it by name if \(ObjectName(resources[0])) needs it")
        }
        return ours > theirs
    }
}

extension Object {
    /// How firmly it is tied to a custom resource that does not own it, or 0 if not at all. A
    /// reference by either outweighs a name, and `db-2-key` is nearer to `db-2` than to `db`.
    fileprivate func linkStrength(to resource: Object) -> Int {
        if uid == resource.uid { return .max }
        let about = MetaV1.ObjectMeta(metadata)
        let marks = Array(about.labels.values) + about.annotations.values
        let refers =
            marks.contains(resource.name) || marks.contains(resource.uid)
            || (resource.spec.bytes() + resource.status.bytes())
                .contains(JSON.string(name).bytes())
        return (refers ? 1000 : 0)
            + ("-\(name)-".contains("-\(resource.name)-") ? resource.name.count : 0)
    }
}
