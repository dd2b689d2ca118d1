package import Basics
package import Objects
package import Resources

/// Work on what a node's pods share. Each piece is answered by the `NodeReport` that it names.
package enum Chore: Sendable {
    /// `imageFound`. It counts as a use of an image that the pod may have.
    case findImage(ticket: Int, String, for: Object)
    /// `pulled`, and until then `pullSampled` every few seconds.
    case pullImage(ticket: Int, String, for: Object)
    /// No answer. A pull of this image has stalled, so later ones begin at another mirror.
    case rotateMirrors(image: String, pullBegun: MonotonicTime)
    /// `inventory`. The names are those of the images that pods ask for.
    case takeInventory(names: Set<String>)
    /// `containersRemoved`. Their logs go too.
    case removeContainers([RuntimeContainer])
    /// `imageRemoved`.
    case removeImage(id: String)
    /// `podsMeasured`. Without disks, it leaves out the pods in which nothing runs.
    case measurePods([Object], withDisks: Bool)
    /// `scratchFreed`. The disk is full, so the runtime cannot stop or remove anything. This frees
    /// the layers of ended containers, and the emptyDirs of these pods once nothing runs in them.
    case freeScratch(ending: [Object])
    /// `storageMeasured`.
    case measureStorage([Object])
    /// Asks for a token of this pod, and drops it. Only a success is answered, by `tokenIssued`.
    case sampleToken(Object)
}

/// News of the node as a whole. Where a value is nil or empty, the shell has logged a failure.
package enum NodeReport: Sendable {
    case imageFound(ticket: Int, Result<ImagePresence, RuntimeError>)
    case pullSampled(ticket: Int, PullSample)
    case pulled(ticket: Int, Result<RuntimeImage, PullFailure>)
    case inventory(RuntimeInventory)
    case containersRemoved
    case scratchFreed
    case imageRemoved(failure: String?)
    /// Comes unasked, once in each housekeeping interval.
    case measured(NodeReading)
    /// The node's own figures were taken after those of its pods.
    case podsMeasured(NodeUsage?)
    case storageMeasured([PodUsage])
    /// A server has just issued a token at this time of its clock, and the shell has kept it.
    case tokenIssued(at: WallTime)
}

/// What is left of a node's memory, disks and process ids.
package struct NodeReading: Sendable {
    /// Without the files of unfinished backups and the like, which give way by themselves.
    package var node: NodeUsage
    /// The volumes' directory, if its disk is short.
    package var shortVolumeDirectory: String?
    /// Whether the images, or the volumes, are on the file system of the node's directory.
    package var holdsImages: Bool = true
    package var holdsVolumes: Bool = true

    package init(node: NodeUsage) { self.node = node }
}

extension NodeCore {
    mutating func handle(_ report: NodeReport) {
        switch report {
        case .imageFound(let ticket, let result): pulls.found(ticket, result)
        case .pullSampled(let ticket, let sample): pulls.sampled(ticket, sample)
        case .pulled(let ticket, let result): pulls.pulled(ticket, result)
        case .inventory(let inventory): planSweep(inventory)
        case .containersRemoved: continueSweep()
        case .imageRemoved(let failure): imageRemoved(failure: failure)
        case .measured(let reading): measured(reading)
        case .podsMeasured(let usage): evictForPressure(usage)
        case .scratchFreed: scratchFreed()
        case .storageMeasured(let usages): enforceStorageLimits(usages)
        case .tokenIssued(let time): tokenIssued(at: time)
        }
    }

    mutating func warnAboutNode(_ reason: String, _ message: String) {
        effects.append(.event(PodEvent(reason, message, isWarning: true), about: nil))
    }
}
