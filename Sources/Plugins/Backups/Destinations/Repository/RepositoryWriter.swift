import Backup
import Basics
import Catalogue
import Disks
import Host
import HostFiles
import VolumeCopies

/// Changes a repository, for the server whose turn it is. All calls block.
struct RepositoryWriter: Sendable {
    /// What an empty disk or an interrupted `restic init` has.
    private static let harmless: Set<String> = [
        Files.lostAndFound, "data", "index", "keys", "locks", "snapshots",
    ]
    /// How much is fed to restic between two looks at the disk. It writes packs of this size.
    private static let stepBytes: UInt64 = 16 << 20

    let restic: Restic
    let directory: DataDirectory
    /// Set if the repository is this server's own.
    let own: OwnRepository?
    /// Whether a user has asked for the backup.
    let isRequested: Bool
    /// Is told what is being done.
    let report: @Sendable (String) -> Void

    /// Removes the locks of processes that have ended, or creates the repository.
    ///
    /// - Parameter lastWriter: a server that has written there. No repository is created then,
    ///   because a folder that is not mounted must not pass for a new one. A server's own
    ///   repository is created again.
    func prepare(lastWriter: String?) throws {
        do {
            try restic.ask(["unlock"])
        } catch let error as RepositoryError where error.cause == .absent {
            if let lastWriter, own == nil {
                throw HostError(
                    "\(error), where \(lastWriter) wrote backups; make it available on all servers,"
                        + " or begin anew with `restic -r \(restic.location) init`")
            }
            if restic.isFolder {
                try Files.makeDirectories(restic.location)
                guard Self.harmless.isSuperset(of: try Files.entries(restic.location)) else {
                    throw HostError("\(error), and that folder is not empty")
                }
            }
            try requireRoom()
            try restic.run(["init"], patience: Restic.transferPatience)
            try own?.finishCreation(by: restic)
        }
    }

    /// Stores the volumes of a backup. They count for nothing until `finish`. One that does not fit
    /// is listed as missing, and `isFull` is set.
    ///
    /// - Parameters:
    ///   - tops: by subject, the name that its tree keeps. It is in the header of every file, so
    ///     the new name of a restored or moved volume would change every piece of the archive.
    ///   - spared: the bytes that must stay free for the store.
    func store(
        _ volumes: VolumeCollector, in name: BackupName, tops: [String: String],
        sparing spared: UInt64
    ) throws -> (parts: [RepositoryManifest.Part], isFull: Bool) {
        let claims: ClaimInventory = volumes.inventory
        var isFull: Bool = false
        var parts: [RepositoryManifest.Part] = []
        report("waiting for the nodes to copy their volumes")
        while case (.volume(let node, let volume), let source)? = volumes.nextVolume() {
            let place = VolumePlace(node: node, name: volume)
            let file = (claims.claim(at: place)?.replacing("/", with: "_") ?? volume) + ".tar"
            let top = claims.claim(at: place).flatMap { tops["claim \($0)"] }.flatMap {
                $0 == volume ? nil : $0
            }
            var archive = source
            if let top {
                let reader = TarReader(source)
                archive = TarWriter { try reader.next()?.renamed(top: top) }.next
            }
            do {
                var part = try store(archive, as: file, in: name, sparing: spared + Self.stepBytes)
                (part.place, part.top) = (place, top)
                parts.append(part)
            } catch is BackupFile.Withdrawal {
            } catch let error as RepositoryError where error.cause == .full {
                volumes.refuse(place, because: "\(error)")
                isFull = true
            }
            report("waiting for the nodes to copy their volumes")
        }
        return (parts, isFull)
    }

    /// Stores the backup file that has the store and the keys.
    func store(cluster file: String, in name: BackupName) throws -> RepositoryManifest.Part {
        try store(try BackupMaker.pieces(of: file), as: "cluster.backup", in: name, sparing: 0)
    }

    /// Stores the blobs of a backup's images, except those that `known` parts hold. An image that
    /// does not fit is listed as missing, and `isFull` is set.
    func store(
        _ images: ImageCollector, in name: BackupName, sharing known: [RepositoryManifest.Part]
    ) throws -> (parts: [RepositoryManifest.Part], isFull: Bool) {
        var (parts, isFull): ([RepositoryManifest.Part], Bool) = ([], false)
        while let (digest, source) = images.nextBlob() {
            do {
                var part: RepositoryManifest.Part =
                    try known.first { $0.blob == digest }
                    ?? store(
                        source, as: RepositoryListing.blobFile, in: name, sparing: Self.stepBytes)
                part.blob = digest
                parts.append(part)
            } catch is BackupFile.Withdrawal {
            } catch let error as RepositoryError where error.cause == .full {
                images.refuse(digest, because: "\(error)")
                isFull = true
            }
        }
        return (parts, isFull)
    }

    /// The manifest is not streamed, so that restic gets all of it even if this process is killed.
    func finish(_ name: BackupName, _ manifest: RepositoryManifest) throws {
        let mark: [String] = isRequested ? ["--tag=\(RepositoryListing.requestedTag)=true"] : []
        try restic.run(
            Self.backup("manifest.json", part: RepositoryListing.manifestPart, in: name) + mark,
            input: try JoinCoding.encode(manifest), patience: Restic.transferPatience)
    }

    /// Forgets these backups, and the parts of unfinished ones. It touches no other line and no
    /// snapshot of other programs. Returns what stays.
    ///
    /// - Parameters:
    ///   - manifests: by id, those that can be read.
    ///   - strays: nil forgets every part that has no manifest.
    func forget(
        _ ids: [String], of line: String, in listing: RepositoryListing,
        manifests: [String: RepositoryManifest], strays: StrayParts?
    ) throws -> RepositoryListing {
        if let gap = listing.gap { throw gap }
        let needed = listing.items.filter { !ids.contains($0.id) }.flatMap {
            item -> [RepositoryListing.Snapshot] in
            guard let manifest = manifests[item.id] else {
                // It may share any blob of its series.
                return listing.snapshots.filter {
                    $0["backup"] == item.name.text
                        || $0.isBlob && $0.backup?.series == item.name.series
                }
            }
            return [item.manifest] + manifest.parts.compactMap(listing.snapshot(of:))
        }
        let finished = Set(listing.items.map(\.name))
        let spared: [RepositoryListing.Snapshot] = listing.snapshots.filter {
            guard let name: BackupName = $0.backup, !$0.isBlob else { return false }
            return !finished.contains(name) && strays?.mayForget(partOf: name.time.seconds) == false
        }
        let doomed = Set(listing.snapshots.filter { $0["line"] == line }.map(\.id)).subtracting(
            (needed + spared).map(\.id))
        var rest = doomed.sorted()[...]
        while !rest.isEmpty {
            report("forgetting old backups")
            try restic.run(["forget"] + rest.prefix(1_000))
            rest = rest.dropFirst(1_000)
        }
        return listing.without(doomed)
    }

    /// Frees the data that no snapshot needs.
    func prune(isFull: Bool) throws {
        report("freeing unused data")
        let spare = restic.isFolder ? try DiskSpace(at: restic.location).freeBytes / 4 : 1 << 40
        try restic.run(["prune", "--max-repack-size=\(isFull ? 0 : spare)"])
    }

    private func store(
        _ source: BackupFile.Source, as file: String, in name: BackupName, sparing spared: UInt64
    ) throws -> RepositoryManifest.Part {
        let tag = hexadecimal(UInt64.random(in: .min ... .max))
        var (bytes, granted): (UInt64, UInt64) = (0, 0)
        try restic.write(Self.backup(file, part: tag, in: name)) {
            if bytes >= granted {
                try requireRoom(sparing: spared)
                granted = bytes + Self.stepBytes
            }
            let piece = try source()
            bytes += UInt64(piece?.count ?? 0)
            report("saving \(file), \(byteText(bytes)) \(piece == nil ? "in all" : "so far")")
            return piece
        }
        return RepositoryManifest.Part(tag: tag, bytes: bytes)
    }

    /// Only restic knows how much of the data is new, so no claim is held for it.
    private func requireRoom(sparing spared: UInt64 = 0) throws {
        guard restic.isFolder else { return }
        do {
            try DiskClaim(.backup, in: restic.location, host: directory.path).take(
                2 * Self.stepBytes + spared)
        } catch {
            throw RepositoryError(restic.location, .full, "\(error)")
        }
    }

    /// `--force` spares restic the search for a parent, which a stream has no use for.
    private static func backup(_ file: String, part: String, in name: BackupName) -> [String] {
        [
            "backup", "--force", "--stdin", "--stdin-filename=\(file)", "--host=\(name.server)",
            "--tag=martlet=\(RepositoryListing.formatVersion),line=\(name.rank.line)",
            "--tag=backup=\(name.text),part=\(part)",
        ]
    }
}
