import Basics
package import Documents
import Host
import Objects
package import Settings

/// Restores a claim or a namespace from a backup into the running cluster. All calls block.
package final class PartRecovery {
    private let target: PartName
    /// The parameters that a preview and the commit share.
    private let query: String
    private let found: FoundPart
    private let swap: VolumeSwap
    /// By saved claim: the name of its new volume and, from the first preview on, its place.
    private let names: [String: String]
    private var places: [String: VolumePlace] = [:]
    /// What has fallen short so far.
    package private(set) var problems: [String]

    /// Finds the part in the source, and checks the backups that it is in.
    package init(
        _ part: PartName, as target: PartName, from request: RestoreRequest,
        into directory: DataDirectory, scratch: PartScratch, includesPrograms: Bool
    ) throws {
        query =
            "namespace=\(target.namespace)&withoutVolumes=\(request.skipsVolumes)"
            + "&includePrograms=\(includesPrograms)"
        (self.target, swap) = (target, VolumeSwap(directory))
        do { _ = try swap.call("GET", "/version") } catch {
            throw CommandError("a part is restored into a running cluster: \(error)")
        }
        found = try FoundPart(part, request, scratch: scratch.path)
        var random = SystemRandomNumberGenerator()
        names = Dictionary(found.volumes.map { ($0.claim, "pvc-" + Names.uid(using: &random)) }) {
            $1
        }
        problems = (found.objects?.unreadable ?? []).sorted().map { "\($0) cannot be decoded" }
    }

    private var body: JSON {
        var volumes: JSON = [:]
        for (claim, name) in names {
            volumes[claim] = ["name": .string(name)]
            volumes[claim]?["node"] = places[claim].map { .string($0.node) }
        }
        let objects: [JSONObject.Member] = (found.objects?.objects ?? [:]).map {
            JSONObject.Member(key: String(decoding: $0.key, as: UTF8.self), value: $0.value)
        }.sorted { $0.key < $1.key }
        return [
            "format": 1, "source": .string(found.name.text), "target": .string(target.text),
            "objects": .object(JSONObject(uniqueMembers: objects)), "volumes": volumes,
        ]
    }

    /// A dry run, in the form of an undo's. The first one settles the nodes.
    package func preview(checks: Bool) throws -> JSON {
        let result: JSON = try swap.send(
            body, query: query + "&dryRun=true&check=\(checks)")
        for (claim, name) in names where places[claim] == nil {
            guard let node: String = result.path("nodes", claim)?.stringValue else {
                throw CommandError("the server chose no node for \(claim)")
            }
            let place = VolumePlace(node: node, name: name)
            do { try swap.probe(place) } catch {
                if "\(error)".hasSuffix(NodeVolumes.outdated) { throw error }
                throw CommandError(
                    "\(error); if that host is lost for good, run `martlet node remove \(node)`")
            }
            places[claim] = place
        }
        return result
    }

    /// Whether `lines` name something that is not as it was asked for.
    package var hasNotes: Bool { !found.notes.isEmpty }

    /// What comes from where. It names the nodes once there has been a preview.
    package var lines: [String] {
        let data: [String] = found.volumes.compactMap { volume in
            places[volume.claim].map {
                "claim \(target.namespace)/\(target.claim ?? volume.claim) gets its data on"
                    + " \($0.node) from \(volume.origin)"
            }
        }
        return (target.claim == nil ? ["\(target) gets its objects from \(found.origin)"] : [])
            + data + (found.notes + problems).map { "note: " + $0 }
    }

    /// Copies the data to the nodes of the preview. No pod sees it yet.
    package func stage() throws {
        try found.readVolumes { volume, archive in
            guard let place: VolumePlace = places[volume.claim] else { return }
            let omitted: String? = try swap.stage(archive, at: place)
            problems += omitted.map { ["\(volume.claim) on \(place.node): \($0)"] } ?? []
        }
    }

    /// Removes the copies, unless they may have been committed.
    package func discard() { swap.discard() }

    /// Writes the objects and swaps the volumes. With a preview's `plan`, it does only that.
    package func commit(plan: String?) throws -> JSON {
        try swap.verify()
        return try swap.commit(
            body, query: query + (plan.map { "&plan=" + $0 } ?? ""))
    }

    /// Waits until the pods can start again.
    package func release(after result: JSON) {
        problems += swap.release(Array(places.values), in: target.namespace, after: result)
    }
}
