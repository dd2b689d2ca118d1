import Backup
import Basics
import Catalogue
import Destinations
import Documents
import Host
import HostFiles
import Objects
import Supervisor
import VolumeCopies

/// Restores a namespace, or claims of one, into the running cluster in one commit. All calls block.
final class PartRecovery {
    /// Names what is restored.
    let title: String
    private let target: PartName
    private let directory: DataDirectory
    private let objects: [PartObjects]
    private var warnings: [String]
    /// The parameters that a preview and the commit share.
    private let query: String
    private let found: FoundPart
    private let swap: VolumeSwap
    /// By saved claim: the name of its new volume and, from the first preview on, its place.
    private let names: [String: String]
    private var places: [String: VolumePlace] = [:]
    /// What has fallen short so far.
    private var problems: [String]

    /// Finds the part in the source, and checks the backups that it is in.
    init(_ parts: [PartName], for workflow: PartWorkflow, scratch: String) throws {
        title = workflow.newName?.description ?? parts.map(\.description).joined(separator: ", ")
        target = workflow.newName ?? parts[0]
        (directory, swap) = (workflow.directory, VolumeSwap(workflow.directory))
        do { _ = try swap.call("GET", "/version") } catch {
            throw HostError("a part is restored into a running cluster: \(error)")
        }
        let shelf: BackupShelf
        (found, shelf, warnings) = try Self.find(parts, for: workflow, scratch: scratch)
        let allowsEmpty = found.hasExcludedClaims || workflow.request.skipsVolumes
        query =
            "namespace=\(target.namespace)&withoutVolumes=\(allowsEmpty)"
            + "&includePrograms=\(workflow.includesPrograms)"
        var random = SystemRandomNumberGenerator()
        names = Dictionary(
            found.plan.choices.map { ($0.claim, "pvc-" + Names.uid(using: &random)) }
        ) { $1 }
        objects = try found.objects()
        problems = Set(objects.flatMap(\.unreadable)).sorted().map { "\($0) cannot be decoded" }
        warnings += shelf.warnings + found.warnings
        warnings += CopyDoubts(found: found, workflow: workflow, swap: swap).warnings(on: shelf)
    }

    private static func find(_ parts: [PartName], for workflow: PartWorkflow, scratch: String)
        throws -> (FoundPart, BackupShelf, [String])
    {
        let directory: DataDirectory = workflow.directory
        func shelf(_ owner: BackupShelf.Owner) throws -> BackupShelf {
            try BackupShelf(
                workflow.request, of: owner, listed: workflow.listed, salvages: false,
                scratch: scratch)
        }
        func revision() throws -> Int64 {
            let list = try VolumeSwap(directory).call("GET", "/api/v1/persistentvolumes?limit=1")
            guard let text = list.path("metadata", "resourceVersion")?.stringValue,
                let revision = Int64(text)
            else { throw HostError("the server's list has no resourceVersion") }
            return revision
        }
        let own = try shelf(.cluster(directory, revision: revision))
        let advice =
            "`martlet backup list REPOSITORY` shows them, and you can name one as the source"
        do {
            let others =
                "the source also has backups of another cluster, which are passed over; " + advice
            let found = try FoundPart(parts, workflow.request, on: own)
            return (found, own, own.otherLines.isEmpty ? [] : [others])
        } catch let absence as FoundPart.Absence where !own.otherLines.isEmpty {
            guard workflow.isSourceNamed else {
                throw HostError(
                    "\(absence) of this cluster, but it has backups of another cluster; \(advice)")
            }
            let other = try shelf(
                .newest(without: own.ownLines.union([try BackupMaker(directory.load()).line])))
            return (
                try FoundPart(parts, workflow.request, on: other), other,
                ["this is a backup of another cluster"]
            )
        }
    }

    private var body: JSON {
        var volumes: JSON = [:]
        for (claim, name) in names {
            volumes[claim] = ["name": .string(name)]
            volumes[claim]?["node"] = places[claim].map { .string($0.node) }
        }
        let all: [Bytes: JSON] = self.objects.reduce(into: [:]) { $0.merge($1.objects) { $1 } }
        let objects: [JSONObject.Member] = all.map {
            JSONObject.Member(key: String(decoding: $0.key, as: UTF8.self), value: $0.value)
        }.sorted { $0.key < $1.key }
        return [
            "format": 1, "source": .string(found.name.text), "target": .string(target.text),
            "objects": .object(JSONObject(uniqueMembers: objects)), "volumes": volumes,
        ]
    }

    /// A dry run. The first one settles the nodes.
    func preview(checks: Bool) throws -> PartPreview {
        let answer = try swap.send(body, query: query + "&dryRun=true&check=\(checks)")
        for (claim, name) in names where places[claim] == nil {
            guard let node: String = answer.nodes[claim] else {
                throw HostError("the server chose no node for \(claim)")
            }
            let place = VolumePlace(node: node, name: name)
            do { try swap.probe(place) } catch {
                throw HostError(
                    "\(error)", remedy: .removeLostNode(node))
            }
            places[claim] = place
        }
        let volumes: [PartPreview.Volume] = found.plan.choices.compactMap { one in
            let claim: String = target == found.name ? one.claim : target.claim ?? one.claim
            return places[one.claim].map { .init(claim: claim, node: $0.node, origin: one.origin) }
        }
        return PartPreview(
            target: target, originOfObjects: found.origin, volumes: volumes,
            notes: found.notes + problems, warnings: warnings, answer: answer)
    }

    /// Copies the data to the nodes of the preview. No pod sees it yet.
    func stage() throws {
        for batch in found.plan.batches() { try found.copies.read(batch, stage(_:from:)) }
    }

    /// The user has agreed to this copy, so no other one takes its place if it is damaged.
    private func stage(_ one: RestorePlan.Choice, from archive: @escaping BackupFile.Source) throws
    {
        guard let place: VolumePlace = places[one.claim] else { return }
        do {
            guard let omitted: String = try swap.stage(archive, at: place) else { return }
            problems.append("\(one.claim) on \(place.node): \(omitted)")
        } catch let error as RepositoryError where error.cause == .damaged {
            guard let stored = found.copies.stored(one) else { throw error }
            BackupAdministration(directory.load()).note(
                stored.reading(error, at: one.place), of: stored.listing.restic.location)
            throw HostError(
                "\(error); take an older backup, or salvage this one with backup extract")
        }
    }

    /// Removes the copies, unless they may have been committed.
    func discard() { swap.discard() }

    /// Writes the objects and swaps the volumes. With a preview's fingerprint, it does only what
    /// that has shown.
    func commit(fingerprint: String?) throws -> RestoreAnswer {
        try swap.verify()
        return try swap.commit(body, query: query + (fingerprint.map { "&plan=" + $0 } ?? ""))
    }

    /// Waits until the volumes are in place. Returns all that has fallen short.
    func release(after answer: RestoreAnswer) -> [String] {
        problems + swap.release(Array(places.values), in: target.namespace, after: answer)
    }
}
