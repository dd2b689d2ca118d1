import Backup
import Basics
import Disks
import Host

/// The two nodes' parts in a copy.
extension MirrorLink {
    /// Sends a volume pass by pass. The last one begins only when no pod has the directory, since
    /// a pod that was deleted by force may still run.
    func sendVolume(_ name: String, in storage: String) throws {
        let digest = try Self.digest(key: try receive(.begin).content)
        for pass in 1... {
            let isLast = try receive(.pass, .lastPass).tag == .lastPass
            if isLast {
                try waitUntil("a pod still has the volume", seconds: 60) {
                    try !Self.isLinked(name, in: storage)
                }
            }
            let sender = MirrorSender(pass: pass, isLast: isLast, digest: digest) { [self] in
                try send(.wantsLedger)
                let batch = try receive(.ledger).content
                return batch.isEmpty ? nil : batch
            } emit: { [self] changes, ledger, covered in
                var note = ByteWriter()
                note.writeVarint(covered)
                note.writeCounted(ledger)
                try send(.changes, changes)
                try send(.covered, note.bytes)
            }
            try sender.send(folder: storage, name: name)
            try send(.done)
            if isLast { return }
        }
    }

    /// Takes the passes in `work`, and makes the tree appear at `target`, whole and synced.
    func receiveVolume(in work: String, to target: String, room: DiskClaim) throws {
        let digest = try Self.digest(key: try receive(.begin).content)
        for part in ["pool", "tree"] { try Files.makeDirectories("\(work)/\(part)") }
        let receiver = try MirrorReceiver(pool: work + "/pool", digest: digest)
        let batches: BackupFile.Source = { [self] in
            let frame = try receive(.changes, .done)
            guard frame.tag == .changes else { return nil }
            try room.take(UInt64(frame.content.count))
            try send(.covered)
            return frame.content
        }
        while try receive(.pass, .lastPass).tag == .pass {
            try receiver.receive(batches, into: work + "/tree")
            // What is synced now is not synced while the pods are stopped.
            try Files.syncFileSystem(of: work)
            try send(.done)
        }
        try receiver.receive(batches, into: work + "/tree")
        try Files.placeVolume(in: work + "/tree", at: target)
        try send(.done)
    }

    /// A claim is a symbolic link in its pod's folder, until the pod's sandbox has stopped.
    private static func isLinked(_ name: String, in storage: String) throws -> Bool {
        guard let volume = try Files.resolvedIfPresent("\(storage)/\(name)") else { return false }
        let pods = Files.folder(of: storage) + "/pods"
        return try Files.directories(in: pods).contains { uid in
            let links = "\(pods)/\(uid)/volumes"
            return try Files.entriesIfPresent(links).contains {
                Files.linkTarget("\(links)/\($0)") == volume
            }
        }
    }
}
