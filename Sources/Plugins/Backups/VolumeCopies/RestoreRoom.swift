import Basics
import Disks
import Glibc
import Host

/// How far restored volumes may fill a file system. All calls block.
package struct RestoreRoom {
    struct Shortage: Error, CustomStringConvertible {
        let description: String
    }

    private let folder: String
    private let floor: UInt64

    /// For volumes that the pods of this host need. They may fill a disk of their own.
    ///
    /// - Parameter host: the data directory, whose replica may not be laid out yet.
    package init(needed folder: String, host: String) throws {
        let budget: DiskBudget = try HostDisks(directory: host).budget(at: folder, nodes: [])
        let limits = SpaceLimits(totalBytes: budget.space.totalBytes)
        self.folder = folder
        floor =
            budget.holdsReplica
            ? limits.reserve : try HostDisks.isShared(folder, host) ? limits.lastBytes : 0
    }

    /// For volumes that wait for other hosts, and may never be needed. They stop where backups do.
    ///
    /// - Parameter storeBytes: what the replica is yet to write in `host`.
    package init(waiting folder: String, host: String, storeBytes: UInt64) throws {
        var budget = DiskBudget(try DiskSpace(at: folder))
        budget.holdsReplica = try HostDisks.isShared(folder, host)
        if budget.holdsReplica { budget.byteThresholds = NodeDisks(directory: host).node.bytes }
        let request = DiskBudget.Request(
            .temporaryCopy, bytes: 0, takenBytes: .max, freeAtStart: budget.space.freeBytes)
        self.folder = folder
        floor = budget.floor(for: request).bytes.saturatingAdd(budget.holdsReplica ? storeBytes : 0)
    }

    /// Asks for the next bytes, before they are written.
    package func take(_ bytes: Int) throws {
        let space = try DiskSpace(at: folder)
        guard space.totalBytes > 0, space.freeBytes < floor.saturatingAdd(UInt64(bytes)) else {
            return
        }
        throw Shortage(
            description: "\(space.freeBytes >> 20) MiB are left on the file system of \(folder)"
                + (floor == 0 ? "" : ", and \(floor >> 20) MiB must stay free"))
    }

    package static func isShortage(_ error: any Error) -> Bool {
        error is Shortage || [ENOSPC, EDQUOT].contains((error as? FileError)?.code ?? 0)
    }

    /// Throws if a replica in `folder` would begin with its space alarm.
    package static func requireStoreRoom(in folder: String) throws {
        let space = try DiskSpace(at: folder)
        let reserve: UInt64 = SpaceLimits(totalBytes: space.totalBytes).reserve
        guard space.freeBytes < reserve else { return }
        throw HostError(
            "nothing is restored: only \(space.freeBytes >> 20) MiB would be left in \(folder), and"
                + " the store takes no writes below \(reserve >> 20) MiB; free space, give the"
                + " volumes a disk of their own, or pass --without-volumes")
    }
}
