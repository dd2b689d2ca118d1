import Basics
import Documents

/// etcd's members, as the entries of its log change them. The log also holds the changes that etcd
/// refused, so its rules are applied again.
struct EtcdMembership {
    typealias Member = EtcdDirectory.Member

    var members: [UInt64: Member] = [:]
    var removed: Set<UInt64> = []
    /// Learners that were added beside another one. Whether etcd took them depends on a flag, and
    /// shows only when they publish a name.
    private var unconfirmed: Set<UInt64> = []

    static func concerns(_ entry: EtcdLog.Entry) -> Bool {
        entry.isOfMembers || publisher(of: entry.fields) != nil
    }

    mutating func apply(_ entry: EtcdLog.Entry) throws {
        if entry.isOfMembers { return try change(entry.fields) }
        guard let id = Self.publisher(of: entry.fields) else { return }
        unconfirmed.remove(id)
        if entry.fields.requestKind == 1301 {
            let attributes: EtcdFields = try entry.fields.message(1301).message(2)
            members[id]?.name = attributes.text(1)
            members[id]?.clientURLs = attributes.all(2).map { String(decoding: $0, as: UTF8.self) }
        } else {
            let attributes = try JSON.parse(entry.fields.bytes(4))
            members[id]?.take(attributes)
        }
    }

    /// For an entry that the snapshot covers. That has only the names that were published, so after
    /// a restore it has none, and the entries that add the first members have them.
    mutating func takeName(_ entry: EtcdLog.Entry) throws {
        let id: UInt64 = entry.fields.number(3)
        guard entry.isOfMembers, entry.fields.number(2) == 0, members[id]?.name == "" else {
            return
        }
        members[id]?.name = try JSON.parse(entry.fields.bytes(4))["name"]?.stringValue ?? ""
    }

    /// A member publishes its name and client URLs at each start: before 3.6 through the v2 API.
    private static func publisher(of request: EtcdFields) -> UInt64? {
        if request.requestKind == 1301 { return try? request.message(1301).number(1) }
        guard request.requestKind == 2, request.text(2) == "PUT" else { return nil }
        let path: [Substring] = request.text(3).split(separator: "/")
        guard path.count == 4, path.starts(with: ["0", "members"]), path[3] == "attributes" else {
            return nil
        }
        return UInt64(path[2], radix: 16)
    }

    /// The kinds are: 0 add or promote, 1 remove, 2 update, 3 add a learner.
    private mutating func change(_ change: EtcdFields) throws {
        let (kind, id): (UInt64, UInt64) = (change.number(2), change.number(3))
        guard id != 0, !removed.contains(id) else { return }
        if kind == 1 {
            if members.removeValue(forKey: id) != nil { removed.insert(id) }
            return
        }
        let context = try JSON.parse(change.bytes(4))
        if context["isPromote"]?.boolValue == true {
            members[id]?.isLearner = false
            return
        }
        var member = Member(id: id, isLearner: kind == 3)
        member.take(context)
        let others: [Member] = members.values.filter { $0.id != id && !unconfirmed.contains($0.id) }
        guard !others.flatMap(\.peerURLs).contains(where: member.peerURLs.contains) else { return }
        if kind == 2 {
            members[id]?.peerURLs = member.peerURLs
        } else if members[id] == nil || unconfirmed.remove(id) != nil {
            if member.isLearner, others.contains(where: \.isLearner) { unconfirmed.insert(id) }
            members[id] = member
        }
    }
}

extension EtcdDirectory.Member {
    /// Takes the attributes that the JSON has.
    mutating func take(_ json: JSON) {
        name = json["name"]?.stringValue ?? name
        peerURLs = json["peerURLs"]?.elements.compactMap(\.stringValue) ?? peerURLs
        clientURLs = json["clientURLs"]?.elements.compactMap(\.stringValue) ?? clientURLs
    }
}
