import AgentCore
import Basics
import Host
import Objects
import PodRules
import PodRuntime
import Reconciling
import Resources
import Views

/// Only images that this node pulled are collected: an imported one could not be fetched again.
/// Each has a file, named by its id, with the time at which a pod last asked for it.
extension NodeAgent {
    private func record(of id: String) -> String {
        "\(runtime.host.directory)/pulled-images/\(id.filter { $0 != "/" })"
    }

    func noteUse(of image: RuntimeImage, wasPulled: Bool) async {
        let path: String = record(of: image.id)
        try? await runtime.host.blocking {
            guard try wasPulled || Files.isPresent(path) else { return }
            try Files.makeDirectories(self.record(of: ""))
            try Files.write(Bytes(WallTime.now().rfc3339Micro.utf8), to: path)
        }
    }

    /// Returns whether it removed any.
    func collectImages(disk: Supply, isUnderPressure: Bool) async -> Bool {
        let steps: ClockSteps = .ofProcess()
        guard let images = runtime.images,
            let collection = ImageCollection(
                configuration.settings, disk: disk, isUnderPressure: isUnderPressure)
        else { return false }
        var hasRemoved: Bool = false
        do {
            for id in collection.choose(from: try await unused(images, steps), now: .now()) {
                do {
                    try await images.remove(id: id)
                } catch {
                    // In a shared runtime, somebody else's container may use it.
                    events.warnAboutNode("ImageGCFailed", "\(error)")
                    continue
                }
                Files.remove(record(of: id))
                privateImages.forget(id)
                configuration.log.info("removed the unused image \(id)")
                hasRemoved = true
            }
        } catch {
            events.warnAboutNode("ImageGCFailed", "\(error)")
        }
        return hasRemoved
    }

    private func unused(_ images: ImageStore, _ steps: ClockSteps) async throws -> [ImageCollection
        .Candidate]
    {
        var used: Set<String> = [BuiltInImages.sandbox, BuiltInImages.busybox]
        for pod in currentPods {
            let view = CoreV1.Pod(pod)
            used.formUnion(await runtime.listContainers(sandbox: pod.uid).map(\.imageID))
            used.formUnion(try runtime.host.pod(pod.uid).mountedImages().values)
            if PodLifecycle.isFinal(view.status.phase) { continue }
            let names: [String] =
                view.spec.allContainers.map(\.image) + view.spec.volumes.map(\.image.reference)
            used.formUnion(names.compactMap { ImageReference($0)?.description })
        }
        return try await images.list().compactMap { image -> ImageCollection.Candidate? in
            guard used.isDisjoint(with: [image.id] + image.tags + image.digests),
                let text = try Files.readTextIfPresent(record(of: image.id))
            else { return nil }
            return ImageCollection.Candidate(
                id: image.id, bytes: Int64(clamping: image.bytes),
                lastUsed: WallTime(rfc3339: text).map(steps.corrected) ?? WallTime(seconds: 0))
        }
    }
}
