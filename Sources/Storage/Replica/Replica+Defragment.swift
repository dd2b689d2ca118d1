import Disks
import Keyspace
import ReplicaCore

extension Replica {
    /// Gives the free pages of the keyspace file back to the file system, while the replica serves.
    /// It first waits for a compaction that is under way.
    public func defragment(_ done: @escaping Completion<Void>) {
        guard let keyspace else { return done(.failure(.noLeader)) }
        keyspace.whenRemoved(to: keyspace.compactRevision) { result in
            guard case .success = result else { return done(result) }
            if !self.scrubber.between({ done(Self.rewrite(keyspace, self.configuration.settings)) })
            {
                done(.failure(.tooManyRequests))
            }
        }
    }

    /// Runs on the scrubber's thread, so two defragmentations never overlap.
    static func rewrite(_ keyspace: Keyspace, _ settings: ReplicaSettings) -> Result<
        Void, StoreError
    > {
        let directory = ReplicaDirectory(settings.directory)
        let before = keyspace.fileUsage()
        // Any file that is written to has some free pages.
        guard before.bytes - before.bytesInUse > max(256 << 10, before.bytes / 100) else {
            return .success(())
        }
        let room: DiskClaim
        do throws(DiskShortage) {
            let reusable = UInt64(clamping: before.bytes - before.bytesInUse)
            room = try directory.claim(.defragment(reusable: reusable), in: directory.keyspace)
            try room.take(UInt64(clamping: before.bytesInUse))
        } catch {
            return .failure(StoreError(.noSpace, "martlet: not defragmented: \(error)"))
        }
        defer { room.release() }
        do {
            try keyspace.defragment(in: directory.keyspaceInMaking)
        } catch {
            let code: StoreError.Code = error.code == .noSpace ? .noSpace : .unavailable
            return .failure(StoreError(code, "martlet: not defragmented: \(error.message)"))
        }
        settings.notice(
            "defragmented the keyspace from \(before.bytes) to \(keyspace.fileUsage().bytes) bytes")
        return .success(())
    }
}
