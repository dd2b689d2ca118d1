import ArgumentParser
import Backup
import Basics
import ClusterSettings
import Destinations
import Documents
import Host
import HostFiles
import RemoteStore
import Restoring
import SettingsSync
import Supervisor

/// The backups that a part is taken from.
struct PartSourceFlags: ParsableArguments {
    @Argument(help: "A backup, a folder or rclone remote that holds some, or a repository.")
    var source: String?

    @Option(help: "Take nothing later than this time (UTC), such as 2026-11-22T20:47:39Z.")
    var toTime: String?

    @Option(help: ArgumentHelp("The key that decrypts the backup.", valueName: "file"))
    var backupIdentity: String?

    @OptionGroup var password: RepositoryPasswordFlag

    func validate() throws {
        if let toTime, WallTime(written: toTime) == nil {
            throw ValidationError("--to-time is a time as 2026-11-22T20:47:39.5Z, not \(toTime)")
        }
    }

    /// Without a source, it takes the backups of the server with this data directory.
    func request(on server: DataDirectory?) throws -> RestoreRequest {
        guard let source = try source ?? server.map(BackupListing.usualSource) else {
            throw CommandError("name the backup, or a folder or remote that holds some")
        }
        var request = password.request(for: source, identity: backupIdentity)
        request.time = toTime.flatMap { WallTime(written: $0) }
        return request
    }
}

extension BackupCommand {
    private static func part(_ text: String, of flag: String, isClaim: Bool) throws -> PartName {
        guard let name = PartName(text), (name.claim != nil) == isClaim else {
            let form: String = isClaim ? "a claim as NAMESPACE/NAME" : "a valid namespace"
            throw ValidationError("\(flag) must name \(form), not \"\(text)\"")
        }
        return name
    }

    struct RestorePart: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Restore a claim or a namespace into the running cluster.",
            discussion: """
                Shows what will change, and asks. The data is copied while the pods run. Then one \
                commit writes the objects, swaps the volumes and restarts their pods. The data \
                that is replaced goes to its node's trash. Exits with 3 if the commit is stored \
                but something remains to be done. Without a source, it takes this server's backups.
                """)

        @OptionGroup var source: PartSourceFlags
        @Option(
            help: ArgumentHelp("The claim to restore; repeatable.", valueName: "namespace/name"))
        var claim: [String] = []
        @Option(name: .shortAndLong, help: "The namespace to restore, with its volumes.")
        var namespace: [String] = []
        @Option(
            name: .customLong("as"),
            help: ArgumentHelp("Restore a copy under this new name.", valueName: "name"))
        var newName: String?
        @Flag(help: "With --namespace: restore the objects alone.") var withoutVolumes: Bool = false
        @Flag(help: "With --namespace: also take back what programs in pods wrote.")
        var includePrograms: Bool = false
        @Flag(help: "Only show what would change.") var dryRun: Bool = false
        @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
        @OptionGroup var place: AnyDirectoryFlags

        func validate() throws { _ = try names() }

        private func names() throws -> (saved: [PartName], target: PartName?) {
            guard claim.isEmpty != namespace.isEmpty else {
                throw ValidationError("give exactly one of --claim and --namespace")
            }
            let isClaim: Bool = !claim.isEmpty
            if isClaim, withoutVolumes {
                throw ValidationError("--without-volumes goes with --namespace")
            }
            if isClaim, includePrograms {
                throw ValidationError("--include-programs goes with --namespace")
            }
            let all = try Set(claim + namespace).sorted().map {
                try part($0, of: isClaim ? "--claim" : "--namespace", isClaim: isClaim)
            }
            guard let newName else { return (all, nil) }
            guard let saved = all.first, all.count == 1 else {
                throw ValidationError("--as goes with one claim or namespace")
            }
            let home: String = isClaim && !newName.contains("/") ? saved.namespace + "/" : ""
            let target: PartName = try part(home + newName, of: "--as", isClaim: isClaim)
            guard target != saved else { throw ValidationError("--as takes a new name") }
            return (all, target)
        }

        func run() async throws {
            try await reportingErrors {
                _ = try BackupMaker(place.directory)
                try await onThread {
                    let scratch = try PartScratch(
                        place.directory.path + "/restoring-part", command: "martlet backup restore")
                    defer { scratch.remove() }
                    try restore(scratch)
                }
            }
        }

        private func restore(_ scratch: PartScratch) throws {
            let (saved, target) = try names()
            var request: RestoreRequest = try source.request(on: place.directory)
            request.ownDirectory = place.directory
            request.skipsVolumes = withoutVolumes
            // Without the store, the next step fails and says why.
            let published = try? blockOn {
                try await BackupListing.published(in: place.impatientStore())
            }
            let origin = PartRecovery.Source(
                request, isNamed: source.source != nil,
                listed: try BackupListing.all(place.directory, published: published ?? []))
            var steps: [(recovery: PartRecovery, preview: JSON, name: String)] = []
            defer { for step in steps { step.recovery.discard() } }
            for (_, parts) in Dictionary(grouping: saved, by: \.namespace).sorted(by: {
                $0.key < $1.key
            }) {
                let recovery = try PartRecovery(
                    parts, as: target, from: origin, into: place.directory, scratch: scratch,
                    includesPrograms: includePrograms)
                let preview: JSON = try recovery.preview(checks: true)
                for line in recovery.lines { say(ChangeText.printable(line)) }
                show(preview, in: recovery.target.namespace)
                guard preview["items"] != [] else { continue }
                if newName == nil { try warnOfMissingTrash(preview) }
                steps.append(
                    (
                        recovery, preview,
                        target?.description ?? parts.map(\.description).joined(separator: ", ")
                    ))
            }
            guard !steps.isEmpty else { return say("nothing to restore") }
            if dryRun { return }
            if !yes { try requireConfirmation() }
            do { for step in steps { try step.recovery.stage() } } catch {
                throw CommandError("nothing was changed: \(CommandError(wrapping: error).message)")
            }
            var problems: [String] = []
            for (index, step) in steps.enumerated() {
                do {
                    problems += try commit(step.recovery, after: step.preview, named: step.name)
                } catch let error where index > 0 {
                    problems.append(
                        "\(step.name) is not restored: \(CommandError(wrapping: error).message)")
                }
            }
            guard problems.isEmpty else {
                throw CommandError(
                    ChangeText.printable(problems.joined(separator: "; ")), exitCode: 3)
            }
        }

        /// Returns what remains to be done.
        private func commit(_ recovery: PartRecovery, after preview: JSON, named target: String)
            throws -> [String]
        {
            var preview = preview
            // A long copy is not thrown away because a pod was replaced meanwhile.
            if !yes, try recovery.preview(checks: false)["plan"] != preview["plan"] {
                say("the cluster has changed since the preview")
                preview = try recovery.preview(checks: true)
                show(preview, in: recovery.target.namespace)
                try requireConfirmation()
            }
            let result: JSON = try recovery.commit(plan: yes ? nil : preview["plan"]?.stringValue)
            say("\(counted(result["items"]?.elements.count ?? 0, "object")) written")
            if let revision: Int64 = result["revision"]?.intValue {
                let first: String =
                    result["barePods"] == [] ? "" : "; delete the pods without a controller first"
                say(hinted("`martlet undo --change \(revision) --prune` takes this back") + first)
            }
            recovery.release(after: result)
            guard recovery.problems.isEmpty else {
                return [
                    "\(target) is restored in part: " + recovery.problems.joined(separator: "; ")
                ]
            }
            let isWhole: Bool = result["leftOut"] == 0 && !recovery.hasNotes
            say("restored \(target)" + (isWhole ? "" : ", but for what the notes name"))
            return []
        }

        /// The preview says that replaced data goes to the trash, which may keep nothing.
        private func warnOfMissingTrash(_ preview: JSON) throws {
            let nodes = (preview["nodes"]?.objectValue ?? JSONObject()).compactMap {
                $0.value.stringValue
            }
            guard !nodes.isEmpty else { return }
            let cluster = try SettingsAdministration(place.directory)
            let stored = try blockOn { try await cluster.read() }
            let others =
                place.directory.isJoinedHost ? StoredSettings.agents : StoredSettings.localServer
            let hosts = nodes.map { stored.isFollowed(by: $0) ? $0 : others }
            guard hosts.contains(where: { stored.values(on: $0).trashSeconds == 0 }) else { return }
            say(
                "warning: the trash keeps nothing, so no undo brings replaced data back; to keep"
                    + hinted(" it, first run `martlet config set volume-trash-retention 24h`"))
        }

        private func show(_ preview: JSON, in namespace: String) {
            for line in ChangeText.consequences(preview) { say(line) }
            for line in ChangeText.writes(preview, tense: "will be ") { say(line) }
            for name in (preview["barePods"]?.elements ?? []).map({ ChangeText.text($0["name"]) }) {
                say(
                    "note: pod/\(name) has no controller; if this command ends before it is back,"
                        + hinted(" run `martlet undo pod/\(name) -n \(namespace)`"))
            }
        }
    }

    struct Extract: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "extract", abstract: "Write the files of a claim in a backup to a folder.",
            discussion: """
                Needs a source, but no cluster. The files keep their owners only if root runs it. \
                Of a damaged copy, it writes the files that are whole and names the rest. Exits \
                with 3 then, and if this host refused some files or attributes.
                """)

        @OptionGroup var source: PartSourceFlags
        @Option(help: ArgumentHelp("The claim whose files to write.", valueName: "namespace/name"))
        var claim: [String]
        @Option(help: ArgumentHelp("A new or empty folder.", valueName: "folder")) var to: String

        func validate() throws {
            guard claim.count == 1 else { throw ValidationError("extract takes one --claim") }
            _ = try part(claim[0], of: "--claim", isClaim: true)
            if to.isEmpty { throw ValidationError("--to must name a folder") }
        }

        func run() async throws {
            try await reportingErrors {
                let name: PartName = try part(claim[0], of: "--claim", isClaim: true)
                let result = try await onThread {
                    try VolumeExtraction.run(name, from: source.request(on: nil), to: to)
                }
                var lines = ["extracted \(name) to \(to) from \(result.origin)"]
                lines += result.warnings.map { "warning: \($0)" }
                lines += result.losses.map { "lost: \($0)" }
                for line in lines { say(ChangeText.printable(line)) }
                let loss =
                    "the copy is damaged, and lacks what is named as lost; --to-time takes an"
                    + " older one"
                let problems = [result.losses.isEmpty ? nil : loss, result.omitted].compactMap {
                    $0
                }
                guard problems.isEmpty else {
                    throw CommandError(
                        ChangeText.printable(problems.joined(separator: "; ")), exitCode: 3)
                }
            }
        }
    }
}
