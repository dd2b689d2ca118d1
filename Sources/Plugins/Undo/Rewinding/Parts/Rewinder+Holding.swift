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
        for namespace in Set(rewind.newVolumes.keys.map(\.namespace)).union(stopped.keys).sorted() {
            let users: [Object] = stopped[namespace] ?? []
            let pods: [Object] =
                users + settlePeers(in: namespace) + stopUsersOfDroppedClaims(in: namespace)
            guard !pods.isEmpty else { continue }
            holds[namespace] = hold(for: pods, in: namespace)
            let names: [String] = Set(pods.map { ObjectName($0).description }).sorted()
            if names.count > 1 || users.isEmpty {
                outcome.notes.append(
                    "the new pods wait for \(Self.listed(names)) to stop")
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

    /// Deals with the pods whose claims are not restored, and returns those to wait for.
    ///
    /// Of a restored StatefulSet, it stops the members that are scaled away, and warns of those
    /// that stay. The restore of a namespace also waits for any terminating pod with a claim.
    private func settlePeers(in namespace: String) -> [Object] {
        guard !rewind.newVolumes.isEmpty else { return [] }
        let restored = Set(rewind.newVolumes.keys.map(\.name))
        // The claims tell the members, even if the StatefulSet and its other pods are gone.
        let stems = Set(restored.compactMap(Self.stem))
        let isNamespace: Bool = rewind.subjects.contains(where: \.isState)
        var awaited: [Object] = []
        var staying: [String] = []
        for peer in list(.pod, in: namespace) where !peer.hasFinished {
            let claims: [String] = peer.claimNames
            guard !claims.isEmpty, restored.isDisjoint(with: claims) else { continue }
            let isMember: Bool = claims.contains {
                $0.hasSuffix(peer.name) && Self.stem(of: $0).map(stems.contains) == true
            }
            if peer.isBeingDeleted {
                // On a lost node, an unrelated pod would hold up the restore for good.
                if isMember || isNamespace && !isOnLostNode(peer) { awaited.append(peer) }
            } else if isMember, isSurplus(peer) {
                outcome.add(.delete(peer), identity: Bytes(peer.uid.utf8))
                awaited.append(peer)
            } else if isMember {
                staying.append(ObjectName(peer).description)
            }
        }
        if !staying.isEmpty {
            outcome.consequences.append(
                "\(Self.listed(staying)) will go on running with the present data; if the members"
                    + " of that StatefulSet replicate, restore all their claims in one command")
        }
        return awaited
    }

    /// The name of a member's claim without its ordinal; nil if it has none.
    private static func stem(of claim: String) -> Substring? {
        guard let dash = claim.lastIndex(of: "-"), UInt64(claim[dash...].dropFirst()) != nil else {
            return nil
        }
        return claim[..<dash]
    }

    /// Whether the pod's StatefulSet, as it is after the commit, has no such member.
    private func isSurplus(_ pod: Object) -> Bool {
        guard let name = pod.controllerOwner.flatMap({ ObjectName($0, of: pod) }),
            name.kind == .statefulSet, let set = outcome.write(to: name)?.object ?? object(name)
        else { return false }
        let members = Growth(set, from: nil)
        return pod.claimNames.contains {
            let claim = ObjectName(.persistentVolumeClaim, namespace: pod.namespace, name: $0)
            return members.surplusPod(of: claim) == ObjectName(pod)
        }
    }

    private func isOnLostNode(_ pod: Object) -> Bool {
        guard let name: String = pod.asPod.spec.nodeName.ifPresent,
            let node: Object = object(ObjectName(.node, namespace: "", name: name))
        else { return false }
        return CoreV1.Node(node).status.conditions.contains {
            $0.type == "Ready" && $0.status == "Unknown"
        }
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
