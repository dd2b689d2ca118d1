import Basics
import Documents
import Journal
import Kinds
import Objects
import Views

/// Keeps new pods from all swapped volumes of a namespace until every pod with replaced data has
/// stopped. A replicated database would otherwise copy that data back from its slowest member.
///
/// The commit only records the hold. The controller `SwapHolds` lifts it, so it does not depend on
/// the command. See docs/internals/formats/staged-volumes.md.
extension Rewinder {
    static let holdKey: String = "martlet.io/swap-hold"

    /// Call it after `writeReturns`.
    func holdSwappedVolumes() {
        // A move keeps the data, and has stopped its pods already.
        guard !rewind.newVolumes.values.contains(where: \.isMove) else { return }
        let stopped = Dictionary(grouping: podsWithReplacedData(), by: \.namespace)
        var holds: [String: String] = [:]
        for (namespace, users) in stopped.sorted(by: { $0.key < $1.key }) {
            let pods: [Object] = users + settlePeers(of: users, in: namespace)
            holds[namespace] = hold(for: pods, in: namespace)
            let names: [String] = Set(pods.map { ObjectName($0).description }).sorted()
            if names.count > 1 {
                outcome.notes.append(
                    "the new pods start when \(Self.listed(names)) have all stopped")
            }
        }
        for write in outcome.writes where write.object.kind == .persistentVolume {
            var volume: Object = write.object
            guard let claim = volume.namedClaim, claim.uid == nil else { continue }
            // This also clears the hold that a returning volume had in its earlier life.
            let hold: String? = holds[claim.name.namespace]
            guard volume.annotation(Self.holdKey) != hold else { continue }
            volume.setAnnotation(Self.holdKey, hold)
            switch write {
            case .create: outcome.add(.create(volume), identity: [])
            case .update(_, let old): outcome.add(.update(volume, over: old), identity: [])
            case .revive(_, let old): outcome.add(.revive(volume, over: old), identity: [])
            case .replace, .delete: break
            }
        }
    }

    private func podsWithReplacedData() -> [Object] {
        returns.flatMap { item -> [Object] in
            guard case .replace(_, let users) = item.way,
                case .replace? = outcome.write(to: ObjectName(item.object))
            else { return [] }
            return users
        }
    }

    /// Deals with the other members of these pods' StatefulSets, whose data is not restored. It
    /// stops and returns those that the restore scales away, and warns of those that stay.
    private func settlePeers(of pods: [Object], in namespace: String) -> [Object] {
        guard !rewind.newVolumes.isEmpty else { return [] }
        let owners = pods.compactMap(\.controllerOwner).filter { $0.kind == "StatefulSet" }
        let (sets, stopped) = (Set(owners.map(\.uid)), Set(pods.map(\.uid)))
        var surplus: [Object] = []
        var staying: [String] = []
        for peer in list(.pod, in: namespace) where !stopped.contains(peer.uid) {
            guard let owner = peer.controllerOwner, sets.contains(owner.uid), !peer.hasFinished
            else { continue }
            let claims: [ObjectName] = peer.claimNames.map {
                ObjectName(.persistentVolumeClaim, namespace: namespace, name: $0)
            }
            if growths.contains(where: { claims.contains(where: $0.removes) }) {
                outcome.add(.delete(peer), identity: Bytes(peer.uid.utf8))
                surplus.append(peer)
            } else if !claims.contains(where: { rewind.newVolumes[$0] != nil }) {
                staying.append(ObjectName(peer).description)
            }
        }
        if !staying.isEmpty {
            outcome.consequences.append(
                "\(Self.listed(staying)) will go on running with the present data; if the members"
                    + " of that StatefulSet replicate, restore all their claims in one command")
        }
        return surplus
    }

    private func hold(for pods: [Object], in namespace: String) -> String {
        // Untyped: the hold has a format of Martlet's own.
        var uids: JSON = [:]
        for pod in pods { uids[pod.name] = .string(pod.uid) }
        let locks: [JSON] = rewind.subjects.compactMap { subject in
            guard subject.name.namespace == namespace, !rewind.excludes(subject.name),
                followingData(subject).movesLock, let then: Object = subject.then,
                may("update", subject.name)
            else { return nil }
            let outline: JSON = [
                "kind": .string(then.kind.kind), "metadata": ["name": .string(then.name)],
            ]
            return LeaderLock.copy(from: then, to: Object(kind: then.kind, json: outline)).json
        }
        let hold: JSON = ["pods": uids, "locks": .array(locks)]
        return String(decoding: hold.bytes(), as: UTF8.self)
    }
}
