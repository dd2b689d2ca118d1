import Kinds
import Objects
import Rewinding

extension StateReader {
    /// Finds the living objects that the deletion of a custom resource has set free. Unlike the
    /// built-in controllers, an operator does not adopt them when the resource returns.
    func findOrphans(of owner: Subject, _ end: Ending) async throws(APIError) {
        guard owner.name.kind.custom != nil, let uid: String = end.request.before?.uid,
            end.request.isByUndo || end.request.after?.finalizers.contains("orphan") == true
        else { return }
        let home: String = owner.name.namespace
        for kind in try await allKinds(in: home, at: end.intact) where Rewind.covers(kind) {
            let all = ObjectName(kind, namespace: home, name: "")
            guard try await access.reach(all)?.oldest ?? .max <= end.intact else { continue }
            for name in try await changed(kind, in: home, since: end.intact) {
                try await ifReadable(name) { () async throws(APIError) in
                    let pair: Subject = try await subject(name, .dependent, at: end.intact)
                    guard let now: Object = pair.now, now.uid == pair.then?.uid,
                        let link = pair.then?.ownerReferences.first(where: { $0.uid == uid }),
                        !now.ownerReferences.contains(where: { $0.uid == uid })
                    else { return }
                    try Self.charge(now, to: &budget)
                    try memory.hold(now)
                    rewind.orphans.append((now, owner.name, link))
                }
            }
        }
    }
}
