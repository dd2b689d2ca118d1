import Disks
import Host
package import Settings

/// Gives the files of a claim in a backup, without a cluster.
package enum VolumeExtraction {
    /// Fills an absent or empty folder, wholly or not at all. Blocks.
    ///
    /// - Returns: where the data is from, and what this host refused of it.
    package static func run(_ claim: PartName, from request: RestoreRequest, to folder: String)
        throws -> (origin: String, omitted: String?)
    {
        let absolute: String = folder.hasPrefix("/") ? folder : "\(currentDirectory())/\(folder)"
        let target: String =
            try Files.resolvedIfPresent(absolute) ?? "/" + absolute.pathParts.joined(separator: "/")
        if try Files.isPresent(target) {
            guard Files.isDirectory(target), try Files.entries(target).isEmpty else {
                throw CommandError("\(folder) is not an empty folder")
            }
            // The volume's directory takes the folder's place.
            guard target != currentDirectory(),
                Files.identity(target)?.first == Files.identity(Files.folder(of: target))?.first
            else {
                throw CommandError(
                    "\(folder) is a mount point or the current folder; name a new folder in it")
            }
        }
        try Files.makeDirectories(Files.folder(of: target), mode: 0o755)
        let scratch = try PartScratch(
            target + ".martlet-scratch", command: "martlet backup extract")
        defer { scratch.remove() }
        let room = try DiskClaim(.download, in: scratch.path, host: nil)
        var result: (origin: String, omitted: String?) = (request.source, nil)
        try FoundPart(claim, request, scratch: scratch.path).readVolumes { volume, archive in
            let work: String = "\(scratch.path)/\(PartScratch.treeName)"
            let omitted: String? = try Files.unpackVolume(archive, in: work, to: target) {
                try room.take(UInt64($0))
            }
            result = (volume.origin, omitted)
        }
        return result
    }
}
