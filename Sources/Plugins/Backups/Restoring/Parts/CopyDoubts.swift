import Basics
import Catalogue
import Destinations
import Documents
import Host
import HostFiles
import Objects
import Views
import VolumeCopies

/// Compares the chosen copies with the running cluster and with other backups, to find signs that
/// the user wants different ones. All calls block.
struct CopyDoubts {
    let found: FoundPart
    let workflow: PartWorkflow
    let swap: VolumeSwap

    /// One sentence for each sign.
    func warnings(on shelf: BackupShelf) -> [String] {
        let choices: [RestorePlan.Choice] = found.plan.choices
        let samples = choices.isEmpty ? [] : shelf.samples()
        let lines: [String] = choices.flatMap { doubts(about: $0, samples) }
        guard workflow.request.time == nil, shelf.hasChoice else { return lines }
        let sources = [workflow.request.source, DataDirectory(workflow.request.source).path]
        let elsewhere = workflow.listed.filter { !sources.contains(where: $0.location.hasPrefix) }
        return lines + choices.compactMap { newerCopy(than: $0, among: elsewhere) }
    }

    /// A backup that was made after an accident is good, and holds nothing of value.
    private func doubts(
        about one: RestorePlan.Choice, _ samples: [(contents: BackupContents, made: WallTime)]
    ) -> [String] {
        var lines: [String] = []
        let smaller = "the copy of \(one.subject) is much smaller than"
        for (contents, made) in samples where lines.isEmpty {
            guard
                let earlier = contents.records.first(where: { $0.subject == one.subject })?.outcome,
                let bytes = earlier.bytes, one.copy.record.outcome.isMuchSmaller(than: earlier)
            else { continue }
            lines.append(
                "\(smaller) an earlier one of \(byteText(bytes)), which --to-time"
                    + " \(made.rfc3339) takes"
            )
        }
        guard workflow.newName == nil else { return lines }
        // The live data may have grown since the backup, so only half of it is compared.
        if let volume = try? presentVolume(of: one.claim),
            let bytes = try? NodeVolumes(directory: workflow.directory).dataBytes(of: volume),
            one.copy.isMuchSmaller(than: bytes / 2)
        {
            lines.append("\(smaller) the \(byteText(bytes)) that it replaces")
        }
        let taken = found.plan.choices.map(\.subject)
        for record in one.source.contents?.records ?? []
        where !taken.contains(record.subject) && found.name.claim != nil {
            guard let place = record.place,
                one.copy.record.outcome.companions?.contains(place.name) == true
            else { continue }
            lines.append(
                "the pod of \(one.subject) also uses \(record.subject), which stays as it is;"
                    + " --claim may be repeated"
            )
        }
        return lines
    }

    /// Another destination may be ahead of the source, as a file that was saved by hand is.
    private func newerCopy(than one: RestorePlan.Choice, among listed: [BackupListing.Entry])
        -> String?
    {
        let places: [VolumePlace] =
            [one.place] + ((try? presentVolume(of: one.claim))?.places ?? [])
        for entry in BackupListing.oldestFirst(listed).reversed() {
            guard let place = places.first(where: { entry.lastGoodCopies?.contains($0) == true }),
                let seconds = entry.instants?[place.name], seconds > one.copy.instant.seconds
            else { continue }
            return
                "\(entry.server) has a newer good copy of \(one.subject), of"
                + " \(WallTime(seconds: seconds).rfc3339); to take it, name \(entry.location)"
        }
        return nil
    }

    private func presentVolume(of claim: String) throws -> LocalVolume? {
        let json = try swap.call(
            "GET", "/api/v1/namespaces/\(found.name.namespace)/persistentvolumeclaims/\(claim)")
        guard let name = CoreV1.PersistentVolumeClaim(json).spec.volumeName.ifPresent else {
            return nil
        }
        return LocalVolume(try swap.call("GET", "/api/v1/persistentvolumes/\(name)"))
    }
}
