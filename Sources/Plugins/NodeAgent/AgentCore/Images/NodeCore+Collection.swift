import Basics
import Objects
import PodRules
import Resources
import Views

/// One round of removing dead containers and unused images. A node has one under way at most.
struct Sweep: Sendable {
    enum Goal: Sendable, Equatable {
        /// The images' disk is above its high threshold.
        case routine
        /// A disk is below an eviction threshold. `imagesHelp` is whether they lie on that disk.
        case pressure(imagesHelp: Bool)
        /// A pull has run out of room. Nothing tells how much it needs, so all unused images go.
        case room
    }

    let goal: Goal
    /// The ids of the images that pods have held or been given since it began.
    var spared: Set<String>
    /// The ids of the images that are still to be removed.
    var agenda: [String] = []
    var hasRemovedImage: Bool = false
}

extension NodeCore {
    /// The ids of the images that are about to get a container or a mount.
    var heldImages: Set<String> {
        var ids: Set<String> = []
        for entry in pods.values {
            ids.formUnion(entry.starts.values.compactMap { $0.image?.id })
            if let setup: VolumeSetup = entry.setup { ids.formUnion(setup.images.values) }
        }
        return ids
    }

    /// Called after every input.
    mutating func beginDueSweep() {
        guard sweep == nil else { return }
        if case .reclaiming(_, let imagesHelp) = pressure.relief {
            beginSweep(.pressure(imagesHelp: imagesHelp))
        } else if !pulls.requests.isEmpty, !pulls.awaitingRoom.isEmpty {
            beginSweep(.room)
        }
    }

    mutating func beginSweep(_ goal: Sweep.Goal) {
        sweep = Sweep(goal: goal, spared: heldImages)
        var names: Set<String> = []
        for pod in savedPods + activePods {
            let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
            names.formUnion(spec.allContainers.map(\.image) + spec.volumes.map(\.image.reference))
        }
        effects.append(.chore(.takeInventory(names: names)))
    }

    mutating func planSweep(_ inventory: RuntimeInventory) {
        guard let goal: Sweep.Goal = sweep?.goal else { return }
        if let problem: String = inventory.failure { warnAboutNode("ImageGCFailed", problem) }
        let collection = ImageCollection(
            settings.node, disk: pressure.imageDisk,
            isUnderPressure: goal == .room || goal == .pressure(imagesHelp: true))
        // Logs go with their containers, so a pull takes those only when nothing else can help.
        let isLastResort: Bool =
            goal == .room && pulls.awaitingRoom.contains { !$0.mayFit }
            && unusedImages(in: inventory, without: []).isEmpty
        var dead: [RuntimeContainer] = []
        if isLastResort || (goal != .routine && goal != .room) {
            dead = deadContainers(among: inventory.containers)
        }
        let chosen: [String] =
            collection?.choose(from: unusedImages(in: inventory, without: dead), now: wall) ?? []
        if isLastResort {
            let freed: [RuntimeImage] = inventory.images.map(\.image).filter {
                chosen.contains($0.id)
            }
            let aliases = Set(freed.flatMap(\.aliases))
            dead.removeAll { !aliases.contains($0.imageID) }
        }
        sweep?.agenda = chosen
        guard !dead.isEmpty else { return continueSweep() }
        effects.append(.chore(.removeContainers(dead)))
    }

    mutating func imageRemoved(failure: String?) {
        // In a shared runtime, somebody else's container may use it.
        if let failure { warnAboutNode("ImageGCFailed", failure) }
        if failure == nil { sweep?.hasRemovedImage = true }
        pulls.endRemoval(succeeded: failure == nil)
        continueSweep()
    }

    mutating func continueSweep() {
        guard let current: Sweep = sweep else { return }
        let left: [String] = current.agenda.filter { !current.spared.contains($0) }
        if let id: String = left.first {
            sweep?.agenda = Array(left.dropFirst())
            pulls.beginRemoval(of: id)
            return effects.append(.chore(.removeImage(id: id)))
        }
        sweep = nil
        switch current.goal {
        case .routine: break
        case .room: pulls.reclaimed()
        case .pressure(let imagesHelp):
            reclaimed(mayHaveHelped: imagesHelp && current.hasRemovedImage)
        }
    }

    /// The containers of pods whose result is stored, and all but the last attempt of the others.
    /// They include those that were created and never started, which hold an image too.
    private func deadContainers(among all: [RuntimeContainer]) -> [RuntimeContainer] {
        all.filter { container in
            guard container.state != .running, let entry: Entry = pods[container.sandbox] else {
                return false
            }
            // A static pod's result is recorded nowhere else.
            if !entry.isStatic, PodLifecycle.isFinal(CoreV1.Pod(entry.object).status.phase) {
                return true
            }
            return all.last { $0.sandbox == container.sandbox && $0.name == container.name }
                != container
        }
    }

    private func unusedImages(in inventory: RuntimeInventory, without dead: [RuntimeContainer])
        -> [ImageCollection.Candidate]
    {
        let used: Set<String> = inventory.needed.union(
            Set(inventory.containers).subtracting(dead).map(\.imageID))
        return inventory.images.filter { used.isDisjoint(with: $0.image.aliases) }.map {
            // A clock that was ahead must not protect an image until that time has come.
            let isAhead: Bool = $0.lastUsed > wall.adding(seconds: 60)
            return ImageCollection.Candidate(
                id: $0.image.id, bytes: Int64(clamping: $0.image.bytes),
                lastUsed: isAhead ? WallTime(seconds: 0) : $0.lastUsed)
        }
    }
}
