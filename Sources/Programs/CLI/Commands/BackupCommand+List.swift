import ArgumentParser
import Catalogue
import Destinations
import Documents
import Host
import HostFiles
import RemoteStore
import Restoring
import Supervisor

extension BackupCommand {
    struct List: ReportingCommand, ChoosesCluster {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the backups and scheduled snapshots of all servers.",
            discussion: "Without the store it lists only this host's files, and exits with 3.")

        @Argument(
            help: "List this repository instead, which needs no cluster.", completion: .file())
        var repository: String?
        @OptionGroup var password: RepositoryPasswordFlag
        @OptionGroup var place: ClusterFlags
        @OptionGroup var output: OutputFlag

        var chosenCluster: ClusterFlags? { repository == nil || place.areGiven ? place : nil }

        func validate() throws {
            if password.backupPasswordFile != nil, repository == nil {
                throw ValidationError("--backup-password-file needs a repository")
            }
        }

        private func entries(warnings: inout [String]) async throws -> Set<BackupListing.Entry> {
            if let repository {
                let request = password.request(for: repository, identity: nil, in: place.directory)
                guard let source = try RepositorySource(request) else {
                    throw HostError("there is no repository at \(request.shownSource)")
                }
                return Set(try await onThread { try source.entries() })
            }
            _ = try BackupMaker(place.directory.load())
            var published: [BackupListing.Entry] = []
            do {
                published = try await BackupListing.published(in: try await place.impatientStore())
            } catch {
                let note = "the store does not answer, so these are only this host's files"
                warnings.append(note)
                say("warning: \(await place.reason(for: error))", to: 2)
            }
            return Set(try BackupListing.all(place.directory.load(), published: published))
        }

        func perform() async throws {
            var warnings: [String] = []
            let entries = BackupListing.oldestFirst(try await entries(warnings: &warnings))
            let rows: [[String]] = entries.map { entry in
                [
                    entry.created, entry.server, entry.kind,
                    entry.revision.map(String.init) ?? "-", entry.bytes.map(byteText) ?? "-",
                    entry.location, entry.claimsText ?? "-",
                ]
            }
            let heads: [String] = [
                "MADE", "SERVER", "KIND", "REVISION", "SIZE", "LOCATION", "CLAIMS",
            ]
            output.print(
                rows: [heads] + rows, items: entries.map(Self.json), warnings: warnings)
            if let first: String = warnings.first { throw HostError(first, kind: .incomplete) }
        }

        private static func json(_ entry: BackupListing.Entry) -> JSON {
            let claims: JSON? = entry.claims.map {
                [
                    "saved": .known($0.saved), "changed": .known($0.changed),
                    "missing": .known($0.missing), "excluded": .known($0.excluded ?? 0),
                ]
            }
            return [
                "made": .string(entry.created), "server": .string(entry.server),
                "kind": .string(entry.kind), "revision": .known(entry.revision),
                "bytes": .known(entry.bytes), "location": .string(entry.location),
                "claims": claims ?? .null, "damage": .known(entry.damage?.reason),
            ]
        }
    }
}
