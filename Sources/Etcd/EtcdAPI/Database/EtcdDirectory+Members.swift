import Basics
import Bolt
import Documents
import Host

/// Who votes is known only to etcd's Raft: the database keeps members that are long gone, and has
/// none after a restore. Names and addresses are newest in the database.
extension EtcdDirectory {
    func members(_ log: EtcdLog) throws -> [Member] {
        var (index, voters, learners) = try newestSnapshot(log)
        let stored: [UInt64: Bytes] = try storedMembers()
        var added: [UInt64: Bytes] = [:]
        for entry in log.entries where entry.isOfMembers {
            let change = try EtcdFields(entry.data)
            let (kind, id): (UInt64, UInt64) = (change.number(2), change.number(3))
            if added[id] == nil, kind == 0 || kind == 3 { added[id] = change.bytes(4) }
            guard entry.index > index else { continue }
            index = entry.index
            // The log also holds the additions that etcd refused.
            let wasTaken: Bool = stored[id] != nil || stored[log.memberID] == nil
            switch kind {
            case 0 where wasTaken:
                voters.insert(id)
                learners.remove(id)
            case 1:
                voters.remove(id)
                learners.remove(id)
            case 3 where wasTaken && !voters.contains(id): learners.insert(id)
            default: break
            }
        }
        guard learners.isEmpty else {
            throw EtcdDatabaseError(
                path, "the cluster has a learner; start etcd, and promote or remove it")
        }
        guard voters.contains(log.memberID) else {
            throw EtcdDatabaseError(path, "this member was removed from its cluster")
        }
        return try voters.sorted().map { id in
            let json: JSON? = try? JSON.parse(stored[id] ?? added[id] ?? [])
            guard let name = json?["name"]?.stringValue, !name.isEmpty,
                let peerURL = json?["peerURLs"]?.elements.first?.stringValue
            else {
                throw EtcdDatabaseError(
                    path,
                    "member \(String(id, radix: 16)) has never run; start etcd, and start or remove"
                        + " that member")
            }
            let clientURLs: [String] = json?["clientURLs"]?.elements.compactMap(\.stringValue) ?? []
            return Member(id: id, name: name, peerURL: peerURL, clientURLs: clientURLs)
        }
    }

    /// Reads the newest file in `member/snap` that the log refers to. The log has every later
    /// change.
    private func newestSnapshot(_ log: EtcdLog) throws -> (UInt64, Set<UInt64>, Set<UInt64>) {
        for name in try Files.entries(path + "/snap").sorted().reversed()
        where name.hasSuffix(".snap") {
            // Named by term and index.
            guard let index = UInt64(name.dropLast(5).suffix(16), radix: 16),
                log.snapshotIndexes.contains(index)
            else { continue }
            let file = try EtcdFields(try Files.read("\(path)/snap/\(name)", bytesMax: 1 << 30))
            guard UInt64(CRC32C.checksum(file.bytes(2))) == file.number(1) else {
                throw EtcdDatabaseError("\(path)/snap/\(name)", "its checksum does not match")
            }
            let state: EtcdFields = try file.message(2).message(2).message(1)
            return (index, Set(state.list(1)), Set(state.list(2)))
        }
        guard log.firstIndex <= 1 else {
            throw EtcdDatabaseError(path, "no file in snap says who the members are")
        }
        return (0, [], [])
    }

    /// JSON, by id.
    private func storedMembers() throws -> [UInt64: Bytes] {
        var members: [UInt64: Bytes] = [:]
        _ = try BoltReader(databasePath).forEach(in: Bytes("members".utf8)) { key, value in
            guard let id = UInt64(String(decoding: key, as: UTF8.self), radix: 16) else { return }
            members[id] = Bytes(value)
        }
        return members
    }
}
