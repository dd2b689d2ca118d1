import Backup
import Basics
public import Documents
import Keyspace
import Kinds
import Objects
public import Store

/// The figures of the dashboard's store page.
public struct StoreReport: Sendable {
    /// Asks another member for its own status; nil if it does not respond.
    public typealias Probe = @Sendable (Member) async -> StoreStatus?

    private let store: any Store
    private let snapshotFolder: String?
    private let probe: Probe
    /// Gives the rows of the table of backups.
    public var backups: @Sendable () async throws -> JSON = { [] }

    /// An external store has no snapshot folder.
    public init(store: any Store, snapshotFolder: String?, probe: @escaping Probe) {
        self.store = store
        self.snapshotFolder = snapshotFolder
        self.probe = probe
    }

    func status() async throws -> JSON {
        let own: StoreStatus = try await store.status()
        var states: [UInt64: StoreStatus] = [own.memberID: own]
        await withTaskGroup(of: StoreStatus?.self) { tasks in
            for member in own.members where member.id != own.memberID {
                tasks.addTask { await probe(member) }
            }
            for await case let state? in tasks { states[state.memberID] = state }
        }
        let committed: UInt64 = (states[own.leaderID] ?? own).commitIndex
        var members: [JSON] = []
        for member in own.members {
            let role: String = member.id == own.leaderID ? "Leader" : "Follower"
            var json: JSON = ["name": .string(member.name)]
            json["id"] = .string(String(member.id, radix: 16))
            json["role"] = .string(member.isLearner ? "Learner" : role)
            json["urls"] = .array(member.clientURLs.map(JSON.string))
            if let state: StoreStatus = states[member.id] {
                json["term"] = Self.number(state.term)
                json["applied"] = Self.number(state.appliedIndex)
                json["lag"] = Self.number(committed.saturatingSubtract(state.appliedIndex))
                json["bytes"] = .integer(state.fileBytesInUse)
            }
            members.append(json)
        }
        let alarms: [String] = Set(states.values.flatMap(\.alarms)).sorted()
        var json: JSON = ["members": .array(members), "alarms": .array(alarms.map(JSON.string))]
        json["term"] = Self.number(own.term)
        json["revision"] = .integer(own.revision)
        json["bytes"] = .integer(own.fileBytesInUse)
        json["quotaBytes"] = .integer(own.quotaBytes)
        json["snapshots"] = snapshotFolder.map { snapshots(in: $0, clusterID: own.clusterID) }
        if snapshotFolder != nil {
            do { json["backups"] = try await backups() } catch {
                json["backupsError"] = .string("\(error)")
            }
        }
        return json
    }

    /// Reads every object, a few at a time.
    func sizes() async throws -> JSON {
        var items: [JSON] = []
        for kind in Kinds.all {
            var request = RangeRequest(kind.prefix())
            request.isSerializable = true
            var pages = RangePages(request, isPinned: false)
            var (count, bytes): (Int, Int) = (0, 0)
            while let page: RangeResponse = try await pages.next(from: store) {
                try Task.checkCancellation()
                count += page.keyValues.count
                bytes += page.keyValues.reduce(0) { $0 + $1.key.count + $1.value.count }
            }
            guard count > 0 else { continue }
            items.append([
                "resource": .string(kind.qualifiedPlural), "kind": .string(kind.kind),
                "count": Self.number(count), "bytes": Self.number(bytes),
            ])
        }
        return ["items": .array(items)]
    }

    private func snapshots(in folder: String, clusterID: UInt64) -> JSON {
        var items: [JSON] = []
        for header in (try? SnapshotFolder(folder).headers(clusterID: clusterID)) ?? [] {
            items.append([
                "time": .string(WallTime(milliseconds: header.createdMilliseconds).rfc3339),
                "revision": .integer(header.revision), "keys": Self.number(header.keys),
            ])
        }
        return .array(items.reversed())
    }

    private static func number(_ value: some BinaryInteger) -> JSON {
        .integer(Int64(clamping: value))
    }
}
