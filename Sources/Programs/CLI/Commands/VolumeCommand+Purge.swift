import ArgumentParser
import Basics
import Catalogue
import Destinations
import Glibc
import Host
import HostFiles
import Supervisor
import VolumeCopies
import Volumes

extension VolumeCommand {
    /// `martlet volume purge`
    struct Purge: ReportingCommand {
        private typealias Entry = (node: String, volume: DeletedVolume)

        static let configuration = CommandConfiguration(
            commandName: "purge", abstract: "Free the disk space of deleted volumes now.",
            discussion: """
                A node keeps a deleted volume in its trash for undo, even if its disk is full. \
                This command removes such volumes for good. It lists them first, and on a \
                terminal it asks. It never touches a volume that is in use or retained.
                """)

        @Argument(
            help: ArgumentHelp(
                "The deleted volumes to purge. By default, all of them on all nodes.",
                valueName: "volume"))
        var volumes: [String] = []
        @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
        @OptionGroup var place: ClusterFlags

        func perform() async throws {
            let directory: DataDirectory = place.directory
            // A cluster on an external etcd has volumes, but no backups.
            if try directory.load().layout.externalStore == nil {
                _ = try BackupMaker(directory.load())
            }
            let listing = try await VolumeListing(directory.load())
            try await onThread {
                let (all, problems): ([Entry], [String]) = listing.deleted()
                let unasked: [String] = problems.map { "not searched: \($0)" }
                let chosen: [Entry] = try choose(from: all, unasked: unasked)
                if !chosen.isEmpty {
                    say(table(Self.rows(chosen)))
                    if !yes, isatty(STDIN_FILENO) == 1 {
                        say("No undo can bring these volumes back afterwards.", to: 2)
                        try requireConfirmation()
                    }
                } else if unasked.isEmpty {
                    say("no node keeps a deleted volume")
                }
                let failures: [String] =
                    Self.purge(chosen, through: directory) + (volumes.isEmpty ? unasked : [])
                guard failures.isEmpty else {
                    throw HostError(ChangeText.printable(failures.joined(separator: "; ")))
                }
            }
        }

        /// One unknown name stops the whole command, because it may be a typing error.
        private func choose(from all: [Entry], unasked: [String]) throws -> [Entry] {
            guard !volumes.isEmpty else { return all }
            let known = Set(all.map { $0.volume.name })
            guard let unknown: String = volumes.first(where: { !known.contains($0) }) else {
                return all.filter { volumes.contains($0.volume.name) }
            }
            if !all.isEmpty { say(table(Self.rows(all)), to: 2) }
            let cause: String = "\(unknown) is not among the deleted volumes, so nothing was purged"
            throw HostError(ChangeText.printable(([cause] + unasked).joined(separator: "; ")))
        }

        /// Goes on after a failure, and returns all of them.
        private static func purge(_ entries: [Entry], through directory: DataDirectory) -> [String]
        {
            // A node may keep several directories of one name, and purges them together.
            let groups: [VolumePlace: [Entry]] = Dictionary(grouping: entries) {
                VolumePlace(node: $0.node, name: $0.volume.name)
            }
            var failures: [String] = []
            var bytes: UInt64 = 0
            for (place, copies) in groups {
                do {
                    try NodeVolumes(directory: directory).call(.purge, place)
                    bytes = copies.reduce(bytes) { $0.saturatingAdd($1.volume.bytes) }
                } catch {
                    failures.append("\(place.name) is not purged: \(error)")
                }
            }
            let count: Int = groups.count - failures.count
            if count > 0 { say("purged \(counted(count, "volume")), and freed \(byteText(bytes))") }
            return failures.sorted()
        }

        private static func rows(_ entries: [Entry]) -> [[String]] {
            let cells: [[String]] = entries.map { node, volume in
                let time: String? = volume.deletedSeconds.map { WallTime(seconds: $0).rfc3339 }
                return [
                    volume.name, volume.claim ?? "-", node, byteText(volume.bytes), time ?? "-",
                ]
            }
            return [["VOLUME", "CLAIM", "NODE", "SIZE", "DELETED"]]
                + cells.map { $0.map(ChangeText.printable) }
        }
    }
}
