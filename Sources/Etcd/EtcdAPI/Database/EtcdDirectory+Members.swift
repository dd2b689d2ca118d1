import Basics
import Documents
import Host

/// The members are those of the newest v2 snapshot and the log after it. The database is no source:
/// it keeps members that are long gone, and etcd 3.5.1 to 3.5.19 never update one there.
extension EtcdDirectory {
    func members(_ log: EtcdLog) throws -> [Member] {
        let (index, stored) = try newestSnapshot(log)
        var membership: EtcdMembership = stored
        guard log.continues(index) else {
            throw EtcdDatabaseError(path, "no file in snap says who the members are")
        }
        for entry in log.entries {
            try EtcdDatabase.named(path, "entry \(entry.position.index)") {
                guard entry.position.index > index else { return try membership.takeName(entry) }
                try membership.apply(entry)
            }
        }
        guard !membership.removed.contains(log.memberID) else {
            throw EtcdDatabaseError(path, "this member was removed from its cluster")
        }
        return membership.members.values.sorted { $0.id < $1.id }
    }

    /// Reads the newest file in `member/snap` that the log refers to.
    private func newestSnapshot(_ log: EtcdLog) throws -> (UInt64, EtcdMembership) {
        for name in try Files.entries(path + "/snap").reversed() where name.hasSuffix(".snap") {
            // Named by term and index.
            guard let index = UInt64(name.dropLast(5).suffix(16), radix: 16),
                log.snapshots.contains(where: { $0.index == index })
            else { continue }
            let bytes: Bytes = try Files.load("\(path)/snap/\(name)")
            return (index, try EtcdDatabase.named(path, name) { try Self.membership(in: bytes) })
        }
        return (0, EtcdMembership())
    }

    private static func membership(in bytes: Bytes) throws -> EtcdMembership {
        let file = try EtcdFields(bytes)
        guard UInt64(CRC32C.checksum(file.bytes(2))) == file.number(1) else {
            throw DecodingFailure(field: "checksum", offset: 0, reason: "it does not match")
        }
        let snapshot: EtcdFields = try file.message(2)
        let state: EtcdFields = try snapshot.message(2).message(1)
        let tree: JSON? = try JSON.parse(snapshot.bytes(1))
            .path("Root", "Children", "0", "Children")
        var membership = EtcdMembership()
        for id in state.list(1) + state.list(2) where id != 0 {
            var member = Member(id: id, isLearner: !state.list(1).contains(id))
            let node: JSON? = tree?.path("members", "Children", String(id, radix: 16), "Children")
            for part in ["raftAttributes", "attributes"] {
                guard let text = node?.path(part, "Value")?.stringValue else { continue }
                member.take(try JSON.parse(Bytes(text.utf8)))
            }
            membership.members[id] = member
        }
        for gone in tree?.path("removed_members", "Children")?.objectValue ?? JSONObject() {
            if let id = UInt64(gone.key, radix: 16) { membership.removed.insert(id) }
        }
        return membership
    }
}
