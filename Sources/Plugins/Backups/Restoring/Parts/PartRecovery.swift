import Backup
import Basics
import Catalogue
import Destinations
import Documents
import Host
import HostFiles
import Kinds
import Objects
import Operations
import Rewinding
import Supervisor
import VolumeCopies

/// Plans the restore of a namespace, or of claims of one, as one commit. All calls block.
final class PartRecovery {
    /// From the first preview on, its volumes have their nodes.
    private(set) var part: StoredOperation.Part
    /// Whether the backup is in the repository that this host's server writes.
    let isInOwnRepository: Bool
    private let target: PartName
    private let site: HostSite
    private let objects: PartObjects
    private let warnings: [String]
    private let found: FoundPart
    /// On the claims that are newer than the checkpoint.
    private var notes: [String] = []

    /// Finds the part in the source, and checks the backup that it is in.
    ///
    /// - Parameter choose: returns the position of an option, or throws.
    init(
        _ parts: [PartName], for workflow: PartWorkflow, at site: HostSite,
        choose: (CheckpointQuestion) throws -> Int
    ) throws {
        let scratch: String = "\(site.scratch)/of-\(parts[0].namespace)"
        (target, self.site) = (workflow.newName ?? parts[0], site)
        var request: RestoreRequest = workflow.request
        var (found, shelf, warnings) = try Self.find(parts, request, workflow, site, scratch)
        let claims: Set<String>? = parts[0].claim == nil ? nil : Set(parts.map(\.description))
        if workflow.newName == nil, request.time == nil, !request.skipsVolumes,
            let question = try CheckpointQuestion(found, claims: claims, on: shelf),
            case let chosen = try choose(question), chosen > 0
        {
            request.source = question.options[chosen].location
            (found, shelf, warnings) = try Self.find(parts, request, workflow, site, scratch)
        }
        (self.found, self.warnings) = (found, warnings + shelf.warnings + found.warnings)
        let saved: PartObjects =
            try found.namespace
            ?? found.backup.objects(
                of: parts[0].namespace, at: .revision(found.checkpoint.revision))
        objects = claims == nil ? saved : saved.narrowed(to: parts.compactMap(\.claim))
        let hostFiles: StoredHost = workflow.directory.load()
        isInOwnRepository = try found.backup.isInOwnRepository(of: hostFiles)
        var order = RestoreOrder(saved: found.name.text, target: target.text)
        order.source = try RestoreOrder.Source(found.backup, request, hostFiles)
        order.claims = claims == nil ? nil : parts.compactMap(\.claim)
        (order.revision, order.timeMicroseconds) = (
            found.checkpoint.revision, found.time?.microseconds
        )
        order.allowsEmptyClaims = found.hasExcludedClaims || request.skipsVolumes
        order.includesPrograms = workflow.includesPrograms
        order.shortfalls = objects.unreadable.map { "\($0.readable) cannot be decoded" }.sorted()
        let volumes: [StoredOperation.Volume] = found.copies.compactMap { copy in
            copy.record.place.map {
                .init(
                    claim: copy.claim, source: $0,
                    target: VolumePlace(node: "", name: site.newVolumeName()),
                    bytes: copy.record.outcome.bytes ?? 0)
            }
        }
        part = StoredOperation.Part(
            title: workflow.newName?.description
                ?? parts.map(\.description).joined(separator: ", "),
            namespace: target.namespace, volumes: volumes, restore: order)
        site.opened[part.title] = (found.backup, saved)
        guard workflow.newName == nil, claims != nil || !volumes.isEmpty else { return }
        let now = ClaimInventory(
            claims: try site.list(.persistentVolumeClaim, in: target.namespace).map(\.json),
            volumes: try site.list(.persistentVolume).map(\.json))
        if claims != nil {
            try requireWhole(Set(parts.compactMap(\.claim)), saved: saved, now: now)
        }
        addClaimsWithoutCopies(now, saved: saved, named: claims)
    }

    /// A claim that had no data at the checkpoint gets an empty volume, so that it does not keep
    /// newer data beside the others. So does a newer claim that a restored workload can mount, such
    /// as that of a later member of a StatefulSet. Any other stays, like every newer object.
    private func addClaimsWithoutCopies(
        _ now: ClaimInventory, saved: PartObjects, named: Set<String>?
    ) {
        let prefix: String = "claim \(target.namespace)/"
        let then: [Object] = saved.all(.persistentVolumeClaim)
        let users: [Object] = ClaimScope.kinds.flatMap(saved.all)
        for item in now.items where item.subject.hasPrefix(prefix) && !item.isPassing {
            guard case .local(let volume) = item.place, !volume.isUnused,
                named?.contains(item.subject) != false
            else { continue }
            let name = String(item.subject.dropFirst(prefix.count))
            if let claim: Object = then.first(where: { $0.name == name }) {
                let copy: ClaimCopy? = found.checkpoint.copies.first { $0.subject == item.subject }
                guard copy?.verdict == .empty || claim.namedVolume == nil, !claim.isBeingDeleted,
                    !ClaimInventory.isExcluded(claim.json)
                else { continue }
            } else if !ClaimScope(saved: users, present: [], claims: [name]).isUsedBySaved(name) {
                notes.append("\(item.subject) is newer than the checkpoint, and keeps its data")
                continue
            }
            let place = VolumePlace(node: "", name: site.newVolumeName())
            part.volumes.append(.init(claim: name, source: .empty, target: place, bytes: 0))
        }
    }

    /// Throws unless these claims can go back without the rest of their namespace.
    private func requireWhole(_ restored: Set<String>, saved: PartObjects, now: ClaimInventory)
        throws
    {
        let namespace: String = target.namespace
        let subjects: [String] =
            found.checkpoint.copies.filter { $0.record.isPassing != true }.map(\.subject)
            + now.items.filter { !$0.isPassing && now.uncopied[$0.subject] == nil }.map(\.subject)
        let prefix: String = "claim \(namespace)/"
        let claims: [String] = subjects.filter { $0.hasPrefix(prefix) }.map {
            String($0.dropFirst(prefix.count))
        }
        let scope = try ClaimScope(saved, in: namespace, claims: Set(claims), at: site)
        let (missing, changed) = (
            scope.missingClaims(beside: restored), scope.changedSecrets(of: restored)
        )
        let reasons: [String] =
            missing.map { "their pods or their StatefulSet also use the claim \($0)" }
            + changed.map { "the Secret \($0) of their pods has changed since" }
        guard reasons.isEmpty else {
            throw PartWorkflow.NotWhole(
                reasons: reasons, backup: found.backup.shown, namespace: namespace)
        }
    }

    private static func find(
        _ parts: [PartName], _ request: RestoreRequest, _ workflow: PartWorkflow, _ site: HostSite,
        _ scratch: String
    ) throws -> (FoundPart, BackupShelf, [String]) {
        let directory: DataDirectory = workflow.directory
        func shelf(_ owner: BackupShelf.Owner) throws -> BackupShelf {
            try BackupShelf(
                request, of: owner, listed: workflow.listed, salvages: false, scratch: scratch)
        }
        func revision() throws -> Int64 {
            let list = try site.request("GET", "/api/v1/persistentvolumes?limit=1")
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
            let found = try FoundPart.find(parts, request, on: own)
            return (found, own, own.otherLines.isEmpty ? [] : [others])
        } catch let absence as FoundPart.Absence where !own.otherLines.isEmpty {
            guard workflow.isSourceNamed else {
                throw HostError(
                    "\(absence) of this cluster, but it has backups of another cluster; \(advice)")
            }
            let other = try shelf(
                .newest(without: own.ownLines.union([try BackupMaker(directory.load()).line])))
            return (
                try FoundPart.find(parts, request, on: other), other,
                ["this is a backup of another cluster"]
            )
        }
    }

    /// A dry run. The first one settles the nodes.
    func preview() throws -> PartPreview {
        let call = CommitCall(part, of: "", objects: objects.json)
        let answer = RestoreAnswer(
            try blockOn { [site] in try await call.preview(checks: true, at: site) })
        for (index, volume) in part.volumes.enumerated() where volume.target.node.isEmpty {
            guard let node: String = answer.nodes[volume.claim] else {
                throw HostError("the server chose no node for \(volume.claim)")
            }
            part.volumes[index].target = VolumePlace(node: node, name: volume.target.name)
            do { try site.nodes.call(.keep, part.volumes[index].target) } catch {
                throw HostError("\(error)", remedy: .removeLostNode(node))
            }
        }
        let volumes: [PartPreview.Volume] = part.volumes.map { volume in
            let claim: String = target == found.name ? volume.claim : target.claim ?? volume.claim
            let copy: ClaimCopy? = found.copies.first { $0.claim == volume.claim }
            return .init(
                claim: claim, node: volume.target.node,
                origin: copy.map(found.origin) ?? "\(found.origin), where it had no data yet")
        }
        return PartPreview(
            target: target, originOfObjects: found.namespace == nil ? nil : found.origin,
            volumes: volumes, notes: found.notes + notes + (part.restore?.shortfalls ?? []),
            warnings: warnings, answer: answer)
    }
}
