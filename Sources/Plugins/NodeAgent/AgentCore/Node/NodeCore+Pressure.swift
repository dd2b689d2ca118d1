import Basics
import Objects
import Resources

/// What the node knows of its shortages, and does about them.
struct Pressure: Sendable {
    enum Relief: Sendable {
        case idle
        /// It waits for a sweep.
        case reclaiming(Shortage, imagesHelp: Bool)
        /// A measurement would still count what `freeScratch` is deleting.
        case awaitingScratch(Shortage)
        case measuring(Shortage)
        /// No other pod is evicted until this one has freed what it holds, or the time has come.
        case evicting(uid: String, until: MonotonicTime)
    }

    var monitor: PressureMonitor
    var relief: Relief = .idle
    /// As last measured.
    var imageDisk: Supply = Supply()
    var isMeasuringStorage: Bool = false
    var isFreeingScratch: Bool = false
    var areVolumesShort: Bool = false
}

/// A shortage costs dead containers and unused images first, and then one pod at a time.
extension NodeCore {
    /// The pods that hold something which an eviction could free, by uid.
    var activePods: [Object] {
        pods.filter { $0.value.lifecycle.sandboxStop != .done }.sorted { $0.key < $1.key }
            .map(\.value.object)
    }

    mutating func measured(_ reading: NodeReading) {
        if !pressure.isMeasuringStorage, settings.usesImages {
            let limited: [Object] = activePods.filter(Eviction.hasStorageLimit)
            pressure.isMeasuringStorage = !limited.isEmpty
            if !limited.isEmpty { effects.append(.chore(.measureStorage(limited))) }
        }
        let isMeasuring: Bool = if case .measuring = pressure.relief { true } else { false }
        if reading.node.hasFullDisk, !isMeasuring, !exchange(&pressure.isFreeingScratch, with: true)
        {
            let ending: [Object] = activePods.filter { pods[$0.uid]?.lifecycle.isEnding == true }
            effects.append(.chore(.freeScratch(ending: ending)))
        }
        judge(reading)
    }

    private mutating func judge(_ reading: NodeReading) {
        // An eviction frees nothing on a disk that has only volumes.
        let short: String? = reading.holdsVolumes ? nil : reading.shortVolumeDirectory
        if !exchange(&pressure.areVolumesShort, with: short != nil), let short {
            warnAboutNode("FreeDiskSpaceFailed", "The disk of \(short) is nearly full")
        }
        pressure.imageDisk = reading.node.imageFileSystem.bytes
        let shortage: Shortage? = shortage(in: reading.node)
        switch (pressure.relief, shortage) {
        case (.evicting(let uid, let until), _):
            // Its space is free a little later, so only the next reading counts.
            if hasStopped(uid) || until <= now { pressure.relief = .idle }
        case (.idle, let shortage?) where shortage.signal.isDisk:
            let imagesHelp: Bool = reading.holdsImages || shortage.signal.isOfImages
            return pressure.relief = .reclaiming(shortage, imagesHelp: imagesHelp)
        case (.idle, let shortage?), (.reclaiming, let shortage?),
            (.awaitingScratch, let shortage?):
            // Memory does not wait for a slow sweep.
            if !shortage.signal.isDisk { measurePods(for: shortage) }
        default: break
        }
        guard sweep == nil, settings.usesImages,
            ImageCollection(settings.node, disk: pressure.imageDisk, isUnderPressure: false) != nil
        else { return }
        beginSweep(.routine)
    }

    /// Also keeps the pressure conditions.
    private mutating func shortage(in usage: NodeUsage) -> Shortage? {
        let before: Set<String> = pressure.monitor.conditions
        let shortage: Shortage? = pressure.monitor.observe(usage, now: now)
        let conditions: Set<String> = pressure.monitor.conditions
        for condition in conditions.subtracting(before).sorted() {
            warnAboutNode("EvictionThresholdMet", "The node has \(condition)")
        }
        if conditions != before { effects.append(.showPressures(conditions)) }
        return shortage
    }

    /// The sweep for a shortage has ended. If it may have helped, the next reading tells.
    mutating func reclaimed(mayHaveHelped: Bool) {
        guard case .reclaiming(let shortage, _) = pressure.relief else { return }
        if mayHaveHelped { pressure.relief = .idle } else { measurePods(for: shortage) }
    }

    mutating func scratchFreed() {
        pressure.isFreeingScratch = false
        if case .awaitingScratch(let shortage) = pressure.relief { measurePods(for: shortage) }
    }

    private mutating func measurePods(for shortage: Shortage) {
        guard !shortage.signal.isDisk || !pressure.isFreeingScratch else {
            return pressure.relief = .awaitingScratch(shortage)
        }
        pressure.relief = .measuring(shortage)
        effects.append(.chore(.measurePods(activePods, withDisks: shortage.signal.isDisk)))
    }

    mutating func evictForPressure(_ usage: NodeUsage?) {
        guard case .measuring(let earlier) = exchange(&pressure.relief, with: .idle), let usage,
            // A pod may have ended meanwhile.
            let shortage: Shortage = shortage(in: usage), shortage.signal == earlier.signal,
            let uid: String = Eviction.victim(for: shortage.signal, among: usage.pods)?.uid
        else { return }
        pressure.relief = .evicting(uid: uid, until: now.advanced(milliseconds: 30_000))
        countEviction(of: uid, for: shortage.signal.rawValue)
        apply(uid) { lifecycle, now, _ in
            lifecycle.evict(
                shortage.message, isUrgent: shortage.isHard, isForPressure: true, now: now)
        }
        if NodeMutant.isOn(.evictsWithoutPause) {
            var rest: NodeUsage = usage
            rest.pods.removeAll { $0.pod.uid == uid }
            pressure.relief = .measuring(shortage)
            evictForPressure(rest)
        }
    }

    mutating func enforceStorageLimits(_ usages: [PodUsage]) {
        pressure.isMeasuringStorage = false
        for usage in usages {
            guard let (limit, message) = Eviction.storageExcess(usage) else { continue }
            countEviction(of: usage.pod.uid, for: limit.rawValue)
            apply(usage.pod.uid) { lifecycle, now, _ in
                lifecycle.evict(message, isUrgent: true, isForPressure: false, now: now)
            }
        }
    }

    /// A pod that is ending already is only hurried.
    private mutating func countEviction(of uid: String, for signal: String) {
        if pods[uid]?.lifecycle.isEnding == false { effects.append(.evicted(signal: signal)) }
    }
}
