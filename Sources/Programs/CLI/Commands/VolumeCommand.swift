import ArgumentParser
import Host
import Recovery
import Supervisor

/// `martlet volume`
struct VolumeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "volume", abstract: "Manage the local volumes of all nodes.",
        subcommands: [List.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List each local volume with its node, size and last good backup.",
            discussion: """
                SIZE is what the volume takes on its disk. A volume is Stranded if its node was \
                removed, and Lost if its directory is gone.
                """)

        @OptionGroup var place: AnyDirectoryFlags

        func run() async throws {
            try await reportingErrors {
                // A cluster on an external etcd has volumes, but no backups.
                let hasBackups: Bool = try place.directory.readLayout().externalStore == nil
                if hasBackups { _ = try BackupMaker(place.directory) }
                let listing = try await VolumeListing(place.directory)
                let published: [BackupCatalog.Entry] =
                    hasBackups ? try await BackupCatalog.published(in: place.impatientStore()) : []
                let (rows, problems) = try await onThread { try listing.rows(published: published) }
                let cells: [[String]] = rows.map { row in
                    [
                        row.claim, row.status, row.node, row.bytes.map(byteText) ?? "-",
                        row.lastBackup ?? "none", row.volume,
                    ].map(ChangeText.printable)
                }
                say(table([["CLAIM", "STATUS", "NODE", "SIZE", "LAST-BACKUP", "VOLUME"]] + cells))
                for problem in problems {
                    say("warning: no sizes from \(ChangeText.printable(problem))", to: 2)
                }
            }
        }
    }
}
