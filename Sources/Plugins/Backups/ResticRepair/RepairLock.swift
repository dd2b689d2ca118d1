import Basics
import Host

/// Thrown if another program is at work in the repository.
package struct RepositoryInUse: Error, CustomStringConvertible {
    package let description: String
}

/// A restic lock that keeps `restic prune` out during a repair. It is a shared lock, so that the
/// one which a killed repair leaves behind holds up no backup.
struct RepairLock {
    private struct Content: Codable {
        let time: String
        let exclusive: Bool
        let hostname: String?
        let pid: Int
    }

    private let storage: any RepositoryStorage
    private let key: MasterKey
    private var file: RepositoryFile

    /// Takes over from an earlier repair, which fails at its next `renew` if it still runs.
    init(in storage: any RepositoryStorage, key: MasterKey, now: WallTime) throws {
        (self.storage, self.key) = (storage, key)
        file = try Self.write(to: storage, key: key, now: now)
        do {
            for id in try storage.ids(in: .locks) where id != file.id {
                let path: String = RepositoryFile(.locks, id).path
                guard let other = try key.decode(Content.self, from: try storage.read(path)) else {
                    continue
                }
                guard other.hostname == Repair.lockHolder else {
                    throw RepositoryInUse(
                        description: "by PID \(other.pid) on \(other.hostname ?? "another host")")
                }
                try storage.remove(path)
            }
        } catch {
            release()
            throw error
        }
    }

    /// Throws if the lock has been removed, as `restic unlock` does once it is 30 minutes old.
    mutating func renew(now: WallTime) throws {
        guard try storage.ids(in: .locks).contains(file.id) else {
            throw RepositoryInUse(description: "another program has removed the repair's lock")
        }
        let new: RepositoryFile = try Self.write(to: storage, key: key, now: now)
        try storage.remove(exchange(&file, with: new).path)
    }

    /// A lock that cannot be removed expires.
    func release() { try? storage.remove(file.path) }

    private static func write(to storage: any RepositoryStorage, key: MasterKey, now: WallTime)
        throws -> RepositoryFile
    {
        let bytes: Bytes = try key.encode(
            Content(time: now.rfc3339, exclusive: false, hostname: Repair.lockHolder, pid: 0))
        let file = RepositoryFile(.locks, RepositoryFile.id(of: bytes))
        do { try storage.store(bytes, at: file.path) } catch {
            try? storage.remove(file.path)
            throw error
        }
        return file
    }
}
