import AgentCore
import Basics
import Objects
import Resources
import Views

/// The work of a node that has a `SimulatedMachine`.
extension SimulatedAgent {
    private static let pieceBytes: Int64 = 50 << 20

    /// Reads the manifests and measures the node, now and in each housekeeping interval.
    func keepHouse() {
        guard let machine = node.machine, let settings = node.profile.settings else { return }
        feed(.staticPods(machine.staticPods, isComplete: true))
        feed(.nodeReport(.measured(NodeReading(node: usage(of: [], machine)))))
        later(settings.housekeepingMilliseconds) { self.keepHouse() }
    }

    func perform(_ chore: Chore) {
        guard let machine: SimulatedMachine = node.machine else {
            preconditionFailure("a node without a machine has no images, readings or tokens")
        }
        // A simulated node has no mirrors.
        if case .rotateMirrors = chore { return }
        if case .pullImage(let ticket, _, _) = chore { machine.downloads[ticket] = 0 }
        // The world moves on both before the work and before its answer.
        later(timeline.jitter(500)) {
            guard let report: NodeReport = self.carryOut(chore, machine) else { return }
            self.later(self.timeline.jitter(500)) { self.feed(.nodeReport(report)) }
        }
    }

    private func carryOut(_ chore: Chore, _ machine: SimulatedMachine) -> NodeReport? {
        switch chore {
        case .findImage(let ticket, let name, _):
            guard machine.images[name] != nil else {
                return .imageFound(ticket: ticket, .success(.absent))
            }
            machine.images[name] = node.clock.wall
            return .imageFound(ticket: ticket, .success(.present(Self.image(name))))
        case .pullImage(let ticket, let name, _):
            download(name, ticket, machine, isStalled: false)
            return nil
        case .rotateMirrors: return nil
        case .takeInventory(let names):
            var inventory = RuntimeInventory()
            inventory.needed = names
            inventory.containers = node.runtime.sorted.flatMap(\.containers)
            inventory.images = machine.images.sorted { $0.key < $1.key }.map {
                (Self.image($0), $1)
            }
            return .inventory(inventory)
        case .removeContainers(let dead):
            for container in dead { node.runtime.remove(container.id, in: container.sandbox) }
            return .containersRemoved
        case .removeImage(let id):
            machine.images[id] = nil
            return .imageRemoved(failure: nil)
        case .measurePods(let pods, let withDisks):
            return .podsMeasured(usage(of: pods.filter { withDisks || runs($0.uid) }, machine))
        case .freeScratch: return .scratchFreed
        case .measureStorage(let pods): return .storageMeasured(usage(of: pods, machine).pods)
        case .sampleToken: return machine.serverTime().map { .tokenIssued(at: $0) }
        }
    }

    private func runs(_ uid: String) -> Bool { node.runtime.pods[uid]?.runs == true }

    private func usage(of pods: [Object], _ machine: SimulatedMachine) -> NodeUsage {
        let capacity: Int64 = SimulatedMachine.capacityBytes
        let left: Int64 = machine.memoryBytes.filter { runs($0.key) }.values.reduce(capacity, -)
        var usage = NodeUsage(name: node.profile.name, time: node.clock.wall)
        usage.memory = Supply(capacity: capacity, available: max(0, left))
        usage.fileSystem.bytes = Supply(capacity: capacity, available: machine.freeBytes)
        usage.imageFileSystem = usage.fileSystem
        usage.pods = pods.map { pod in
            var main = ContainerUsage(
                id: pod.uid, name: "main", image: "", startedAt: node.clock.wall)
            main.compute.workingSetBytes = machine.memoryBytes[pod.uid] ?? 0
            main.writableLayer.bytes = machine.scratchBytes[pod.uid] ?? 0
            var own = PodUsage(pod)
            own.containers = [main]
            return own
        }
        return usage
    }

    // MARK: Images

    private static func image(_ name: String) -> RuntimeImage {
        var image = RuntimeImage(id: name)
        image.bytes = UInt64(SimulatedMachine.bytes(of: name))
        return image
    }

    private func download(
        _ name: String, _ ticket: Int, _ machine: SimulatedMachine, isStalled: Bool
    ) {
        guard let done: Int64 = machine.downloads[ticket] else { return }
        func finish(_ result: Result<RuntimeImage, PullFailure>) {
            machine.downloads[ticket] = nil
            feed(.nodeReport(.pulled(ticket: ticket, result)))
        }
        let isStalled: Bool = isStalled || machine.stalls()
        if !isStalled {
            let piece: Int64 = min(Self.pieceBytes, SimulatedMachine.bytes(of: name) - done)
            guard piece > 0, machine.images[name] == nil else {
                machine.images[name] = node.clock.wall
                return finish(.success(Self.image(name)))
            }
            guard machine.freeBytes - piece >= SimulatedMachine.floorBytes else {
                return finish(.failure(.noRoom("no room")))
            }
            machine.downloads[ticket] = done + piece
        }
        let sample = PullSample(
            downloadedBytes: machine.downloads.values.reduce(0, +), freeBytes: machine.freeBytes)
        feed(.nodeReport(.pullSampled(ticket: ticket, sample)))
        later(isStalled ? 5_000 : 500) {
            self.download(name, ticket, machine, isStalled: isStalled)
        }
    }

    /// The first image volume whose image the core has yet to fetch. A sandbox has all of them.
    func missingImage(of pod: PodSnapshot, _ images: [String: String]) -> String? {
        guard node.machine != nil, node.runtime.pods[pod.uid]?.sandbox.isReady != true else {
            return nil
        }
        return CoreV1.Pod(pod.withUsedVolumes).spec.volumes
            .first { $0.image.exists && images[$0.name] == nil }?.name
    }

    // MARK: Tokens

    /// Gives a pod with API volumes a token for an hour, and a new one after 48 minutes.
    func projectToken(of pod: PodSnapshot) -> RuntimeError? {
        guard let machine = node.machine, pod.lifecycle.pod.hasAPIVolumes,
            tokensDue[pod.uid].map({ $0 <= timeline.now }) ?? true
        else { return nil }
        guard let time: WallTime = machine.serverTime() else {
            return machine.tokens[pod.uid] == nil ? RuntimeError("FailedMount", "no token") : nil
        }
        machine.tokens[pod.uid] = time
        tokensDue[pod.uid] = timeline.now.advanced(milliseconds: 2_880_000)
        feed(.nodeReport(.tokenIssued(at: time)))
        return nil
    }
}
