import Basics
import Documents
import Kinds
package import Objects
import PodRules
package import Rewinding
import Views

/// Finds the settings of one namespace that an undo takes back without their data. No IO.
package struct DataSurvey: Sendable {
    /// An object as it is now, or was last, and after the undo.
    package typealias Change = (old: Object, new: Object)

    private static let pullFailures: Set<String> = [
        "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
    ]

    package var changes: [Change] = []
    /// The workloads that the undo removes, and those that it brings back.
    package var removed: [Object] = []
    package var restored: [Object] = []
    /// The present workloads and pods.
    package var workloads: [Object] = []
    /// The claims whose data stays as it is; nil if the user may not list them.
    package var claims: [Object]? = []
    /// The claims that get their earlier volumes, which `claims` lacks.
    package var replacedClaims: [Object] = []
    /// The Jobs that were created after the point to which the undo returns, even if deleted since.
    package var newerJobs: [Object] = []
    package var olderJobs: [Object] = []
    /// The Jobs that the undone action wrote; nil in a rewind, which covers them all.
    package var ownJobs: Set<ObjectName>?
    /// The custom resources that own claims. Their operators read the Secrets that they name.
    package var operated: [Object] = []

    package init() {}

    package var mismatches: [DataMismatch] {
        changes.flatMap(switchedVolumes) + removed.flatMap(abandonedVolumes)
            + changes.flatMap(olderImages) + changes.flatMap(imagesOnReturningVolumes)
            + changes.flatMap(operatedSettings) + migrations
            + passwords
    }

    // MARK: - Volumes

    /// The bound claims behind these mounts.
    func claimNames(_ mounts: [Workload.Mount]) -> [String] {
        Self.names(of: claims ?? [], behind: mounts)
    }

    /// Whether one of these mounts gets its earlier data too.
    func returnsWithData(_ mounts: [Workload.Mount]) -> Bool {
        !Self.names(of: replacedClaims, behind: mounts).isEmpty
    }

    /// Whether the workload had its data on other claims than this one.
    package static func mounts(_ workload: Object, claimsOtherThan claim: Object) -> Bool {
        let mounts: [Workload.Mount] = Workload(workload).mounts.filter {
            if case .folder = $0.source { false } else { true }
        }
        return !mounts.isEmpty && names(of: [claim], behind: mounts).isEmpty
    }

    private static func names(of claims: [Object], behind mounts: [Workload.Mount]) -> [String] {
        claims.filter { $0.namedVolume != nil }.map(\.name).filter { name in
            mounts.contains {
                guard case .members(let prefix) = $0.source else {
                    return $0.source == .claim(name)
                }
                return name.hasPrefix(prefix) && UInt(name.dropFirst(prefix.count)) != nil
            }
        }
    }

    /// The present workloads that mount the claim, without those that a controller has made.
    func users(ofClaim name: String) -> [Object] {
        workloads.filter {
            $0.controllerOwner == nil && claimNames(Workload($0).mounts).contains(name)
        }
    }

    /// Nothing was ever written to a claim that is missing or unbound.
    func holdsData(_ mount: Workload.Mount) -> Bool {
        if case .folder = mount.source { return true }
        return claims == nil || !claimNames([mount]).isEmpty
    }

    private func switchedVolumes(_ change: Change) -> [DataMismatch] {
        let after = Workload(change.new).mounts
        var seen = Set(after)
        let kept = Set(Workload(change.old).mounts).intersection(after).map(\.source)
        return Workload(change.old).mounts.compactMap { mount in
            guard seen.insert(mount).inserted, holdsData(mount) else { return nil }
            let other = after.first { $0.path == mount.path }
            // A sidecar may go while the application keeps the volume.
            if other == nil, kept.contains(mount.source) { return nil }
            let effect: String =
                other.map { "will mount \($0.shown) in place of \(mount.shown)" }
                ?? "will no longer mount \(mount.shown) at \(mount.path)"
            return DataMismatch(
                change.new, .mounts, claims: claimNames(other.map { [$0] } ?? after),
                effect + ", and so will not see the data that was written there")
        }
    }

    /// For a workload that had taken the place of another, under a new name or kind.
    private func abandonedVolumes(_ old: Object) -> [DataMismatch] {
        let heirs = restored.filter { $0.kind != .job }.map(Workload.init).filter {
            !$0.mounts.isEmpty
        }
        guard old.kind != .job, let heir = heirs.first else { return [] }
        var seen = Set(heirs.flatMap(\.mounts).map(\.source))
        return Workload(old).mounts.filter { holdsData($0) && seen.insert($0.source).inserted }.map
        {
            DataMismatch(
                old, nil, claims: claimNames(heir.mounts),
                "will be deleted, and the restored \(ObjectName(heir.object)) will not see the "
                    + "data that was written to \($0.shown)")
        }
    }

    // MARK: - Images

    private func olderImages(_ change: Change) -> [DataMismatch] {
        let (old, new) = (Workload(change.old), Workload(change.new))
        var seen: Set<String> = []
        return new.spec.allContainers.compactMap { container in
            let sources = new.mounts(of: container).map(\.shown)
            // A container may have been renamed along with its image.
            let present =
                old.spec.allContainers.first { $0.name == container.name }
                ?? old.spec.containers.first { new.images[$0.name] == nil }
            guard let present, present.image != container.image else { return nil }
            let shared = old.mounts(of: present).filter {
                sources.contains($0.shown) && holdsData($0)
            }
            guard !shared.isEmpty || Self.migrates(present), seen.insert(present.image).inserted
            else { return nil }
            let data: String =
                shared.isEmpty
                ? "what its container \(present.name) has migrated stays"
                : "the files in \(Wording.list(Set(shared.map(\.shown)).sorted())) stay"
            var found = DataMismatch(
                change.new, .image(container: container.name), claims: claimNames(shared),
                "will run the image \(container.image) again, but \(data) as \(present.image) left "
                    + (shared.isEmpty ? "it" : "them")
                    + "; an older version may not be able to read newer data")
            found.isUntried = cannotBePulled(present)
            return found
        }
    }

    /// A volume that is mounted again may have met a newer image before the workload left it.
    private func imagesOnReturningVolumes(_ change: Change) -> [DataMismatch] {
        let new = Workload(change.new)
        let present = Set(Workload(change.old).mounts.map(\.shown))
        return new.spec.containers.compactMap { container in
            let returning = new.mounts(of: container).filter {
                !present.contains($0.shown) && holdsData($0)
            }
            guard !returning.isEmpty else { return nil }
            let places = Set(returning.map(\.shown))
            return DataMismatch(
                change.new, .imageAt(places, container: container.name),
                claims: claimNames(returning),
                "will run the image \(container.image) again, but the files in "
                    + "\(Wording.list(places.sorted())) stay as a later image left them; an older "
                    + "version may not be able to read newer data")
        }
    }

    private func cannotBePulled(_ container: CoreV1.Container) -> Bool {
        let statuses = workloads.filter {
            $0.kind == .pod && Workload($0).images[container.name] == container.image
        }
        .map { CoreV1.Pod($0).status }
        .flatMap { $0.initContainerStatuses + $0.containerStatuses }
        .filter { $0.name == container.name }
        return !statuses.isEmpty
            && statuses.allSatisfy {
                Self.pullFailures.contains($0.state.waiting.reason)
                    && !$0.lastState.terminated.exists
            }
    }

    /// An operator's resource has no known schema, so this goes by the names of its fields.
    private func operatedSettings(_ change: Change) -> [DataMismatch] {
        guard change.old.kind.custom != nil, Workload(change.old).mounts.isEmpty else { return [] }
        func isOwned(_ object: Object) -> Bool {
            object.ownerReferences.contains { $0.uid == change.old.uid || $0.uid == change.new.uid }
        }
        let held: [String] =
            (claims ?? []).filter(isOwned).map(\.name)
            + claimNames(workloads.filter(isOwned).flatMap { Workload($0).mounts })
        return FieldChange.between(change.old.json, change.new.json).compactMap { field in
            let path = field.path.lowercased()
            guard path.hasPrefix("spec."), let present = field.before else { return nil }
            if path.contains("claim"), let name = present.stringValue,
                claims?.contains(where: { $0.name == name && $0.namedVolume != nil }) == true
            {
                return DataMismatch(
                    change.new, .spec, claims: [],
                    "will no longer name persistentvolumeclaim/\(name) in \(field.path), and so "
                        + "will not see the data that was written there")
            }
            guard !held.isEmpty,
                ["image", "imagename", "version", ".tag", "imagetag"].contains(
                    where: path.hasSuffix)
            else { return nil }
            return DataMismatch(
                change.new, .spec, claims: held,
                "will get its earlier \(field.path), but the files in its volumes stay as they "
                    + "are; an older version may not be able to read newer data")
        }
    }
}
