import Backup
package import Basics

/// A node's local volumes as a stream of GNU tar, with owners, modes, links and attributes.
package enum VolumeArchive {
    private static let shared: [String] = [
        "--file=-", "--numeric-owner", "--xattrs", "--xattrs-include=*", "--no-unquote",
    ]

    /// Reads the folder file by file while pods go on writing. Hidden entries directly in it are
    /// no volumes. With `volume`, only that entry is read.
    static func pack(_ folder: String, volume: String? = nil) throws -> BackupFile.Source {
        let tar = try HostProgram(
            "tar",
            ["--create", "--format=posix", "--sparse", "--directory=\(folder)"] + shared
                + ["--anchored", "--exclude=./.?*", volume.map { "./" + $0 } ?? "."])
        return {
            if let piece = try tar.read() { return piece }
            // 1 says that a file changed or vanished while it was read.
            try tar.finish(accepting: 0...1)
            return nil
        }
    }

    /// The folder must be empty. Then no member can leave it: tar refuses `..`, strips a leading
    /// slash, and makes the links that point outside only after all files.
    package static func unpack(into folder: String, _ next: () throws -> Bytes?) throws {
        let tar = try HostProgram(
            "tar",
            ["--extract", "--same-permissions", "--read-full-records", "--directory=\(folder)"]
                + shared)
        while let piece = try next() { tar.write(piece) }
        try tar.finish()
    }
}
