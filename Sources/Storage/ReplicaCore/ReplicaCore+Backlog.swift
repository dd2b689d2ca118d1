import Basics
import Disks
import Keyspace
import Raft

/// A follower that is behind takes only as much of its backlog as its disk has room for. Its alarm
/// cannot stop it in time, because the alarm is at the end of that backlog.
extension ReplicaCore {
    /// Whether Raft gets the message. One that is dropped comes again, as after a loss.
    func admits(_ message: Message) -> Bool {
        guard !space.isAside else { return false }
        guard case .append(_, _, let entries, let commit) = message.body, let last = entries.last
        else { return true }
        guard !isCongested else { return false }
        let wasBehind: Bool = now < space.behindUntil
        space.behindUntil =
            commit > last.index ? now.advanced(milliseconds: SpaceWatch.behindMilliseconds) : now
        guard commit > last.index || wasBehind && commit == last.index,
            let disk = environment.diskSpace(), let raft, last.index > raft.commitIndex
        else { return true }
        // Entries are applied only after the log has them.
        space.backlog.removeAll { $0.index <= raft.appliedIndex || $0.index > raft.commitIndex }
        let bytes: UInt64 = entries.reduce(0) {
            $0 + UInt64($1.payload.count + Command.omittedBytes(of: $1.payload))
        }
        let unwritten: UInt64 = space.backlog.reduce(0) { $0 + $1.bytes }
        let limits = SpaceLimits(totalBytes: disk.totalBytes)
        let verdict: SpaceLimits.BacklogVerdict = limits.verdict(
            onBacklog: bytes, unwritten: unwritten, disk,
            used: keyspace.expandedBytes())
        switch verdict {
        case .take: break
        case .wait: return false
        case .short(let fits):
            let usage = keyspace.fileUsage()
            let reusable = UInt64(clamping: usage.bytes - usage.bytesInUse)
            if !limits.isEnough(disk, reusable: reusable), stepAsideFromBacklog() { return false }
            guard fits else {
                noteBacklogRefused(disk)
                return false
            }
        }
        space.isBacklogRefused = false
        space.backlog.append((last.index, bytes))
        return true
    }

    private func noteBacklogRefused(_ disk: DiskSpace) {
        guard !space.isBacklogRefused else { return }
        space.isBacklogRefused = true
        settings.notice(
            "\(disk.freeBytes >> 20) MiB left on the file system of \(settings.directory):"
                + " no room to catch up")
    }
}
