import AgentCore
package import Basics
import Documents
import Glibc
import Host
import HostState
import Kinds
package import Logging
package import Objects
import Store
import Views

/// The node's pods and what they have read, kept in a `LastKnownFolder` so that they can start
/// again while no server answers. A file stays for as long as a pod needs it.
///
/// Each write costs two syncs, and most pods of Jobs end within seconds. A pod that would not start
/// after a reboot therefore waits in memory, with what only it has read. It is written once it has
/// lasted for some time, once no server answers, or when the agent stops.
package final class SavedPods: Sendable {
    private struct Pod: Sendable {
        var object: Object?
        var needs: Set<String> = []
        /// Until when it waits in memory. Nil for a pod whose changes are written.
        var waitsUntil: MonotonicTime?

        /// A pod that has ended starts no container, so it waits for as long as it exists.
        var isPending: Bool {
            let phase: String = object.map { CoreV1.Pod($0).status.phase } ?? ""
            return waitsUntil != nil && !PodLifecycle.isFinal(phase)
        }
    }

    private struct Tracked: Sendable {
        /// By uid.
        var pods: [String: Pod] = [:]
        /// The reads that only waiting pods need, by name. They are newer than their files.
        var unwritten: [String: [KeyValue]] = [:]
    }

    package static let waitMilliseconds: UInt64 = 30_000

    /// Sorts below the names of what a pod needs, so that its file is written after those.
    private static let podPrefix: String = "pod-"

    private let folder: LastKnownFolder
    private let log: Logger?
    /// Nil after `erase`. The folder is changed under this lock, and so in the same order.
    private let tracked: Locked<Tracked?>
    /// Whether a pod may be pending.
    private let hasPending: Watched<Bool> = Watched(false)
    /// Whether the last attempt to reach a server failed.
    package let isServerAway: Locked<Bool> = Locked(false)

    /// Reads what an earlier agent left, and drops the files that no pod needs. If a file cannot be
    /// read, it may need any of the others, and none is dropped. Blocking.
    package init(directory: String, log: Logger? = nil) {
        let folder = LastKnownFolder(
            path: directory, failedWrite: .retry, pause: .milliseconds(200), log: log)
        var pods: [String: Pod] = [:]
        var (names, others): ([String], Set<String>) = ([], [])
        var failure: FileError?
        do { names = try folder.names() } catch { failure = error }
        for name in names {
            do throws(FileError) {
                let saved: SavedPod? =
                    name.hasPrefix(Self.podPrefix)
                    ? try folder.list(name).flatMap { SavedPod($0) } : nil
                var object = Object(kind: .pod, json: saved?.json ?? [:])
                guard let saved, name == Self.podPrefix + object.uid else {
                    if name.hasPrefix(Self.podPrefix), !name.hasSuffix(".new") {
                        log?.warning(
                            "\(directory)/\(name) is damaged; its pod starts only with a server")
                    }
                    others.insert(name)
                    continue
                }
                object.revision = saved.revision
                pods[object.uid] = Pod(object: object, needs: saved.needs)
            } catch {
                failure = error
            }
        }
        self.folder = folder
        self.log = log
        tracked = Locked(Tracked(pods: pods))
        if let failure {
            log?.warning("cannot read all of the saved pods: \(failure)")
        } else {
            change { drop(others, from: &$0) }
        }
    }

    /// With the status that the agent last gave them.
    package var pods: [Object] {
        tracked.withLock { $0?.pods ?? [:] }.values.compactMap(\.object).sorted { $0.uid < $1.uid }
    }

    /// From now on, keeps what is read for the pod. With `mayWait`, a new one waits in memory.
    package func track(_ uid: String, mayWait: Bool = false, now: MonotonicTime = .now()) {
        let end: MonotonicTime? = mayWait ? now.advanced(milliseconds: Self.waitMilliseconds) : nil
        change { if $0.pods[uid] == nil { $0.pods[uid] = Pod(waitsUntil: end) } }
    }

    /// Does nothing for a pod that is not tracked.
    package func save(_ pod: Object) {
        // The times of conditions move for as long as they cannot be written to the store.
        func essence(_ pod: Object) -> JSON {
            var pod: Object = pod
            pod.status["conditions"] = nil
            return pod.json
        }
        change { tracked in
            guard let known = tracked.pods[pod.uid], known.object.map(essence) != essence(pod)
            else { return }
            tracked.pods[pod.uid]?.object = pod
            if tracked.pods[pod.uid]?.isPending == true { hasPending.update { $0 = true } }
            write(tracked.pods[pod.uid])
        }
    }

    /// Drops what only this pod has read, because none of its containers will start again.
    package func release(_ uid: String) {
        change { tracked in
            guard let needs = tracked.pods[uid]?.needs, !needs.isEmpty else { return }
            tracked.pods[uid]?.needs = []
            write(tracked.pods[uid])
            drop(needs, from: &tracked)
        }
    }

    /// Drops the pod and what only it has read.
    package func forget(_ uid: String) {
        change { tracked in
            guard let pod = tracked.pods.removeValue(forKey: uid) else { return }
            folder.remove(Self.podPrefix + uid)
            drop(pod.needs, from: &tracked)
        }
    }

    func remember(_ values: [KeyValue], as name: String, for uid: String) {
        change { tracked in
            guard let isNew = tracked.pods[uid]?.needs.insert(name).inserted else { return }
            keep(values, as: name, in: &tracked)
            if isNew { write(tracked.pods[uid]) }
        }
    }

    /// What was last remembered under the name, which the pod then needs too. Nil leaves the caller
    /// to wait for a server, so a file that cannot be read is logged.
    func recall(_ name: String, for uid: String) async -> [KeyValue]? {
        var saved: [KeyValue]? = tracked.withLock { $0?.unwritten[name] }
        do {
            if saved == nil { saved = try await onThread { [folder] in try folder.list(name) } }
        } catch {
            if (error as? FileError)?.code != ENOENT {
                log?.warning("cannot read what was saved for pod \(uid): \(error)")
            }
            return nil
        }
        guard let values: [KeyValue] = saved else { return nil }
        // During the read, a server may have given newer values, or the file's last pod has gone.
        change { tracked in
            let isShared: Bool = tracked.pods.values.contains { $0.needs.contains(name) }
            guard tracked.pods[uid]?.needs.insert(name).inserted == true else { return }
            if let newest: [KeyValue] = isShared ? tracked.unwritten[name] : values {
                keep(newest, as: name, in: &tracked)
            }
            write(tracked.pods[uid])
        }
        return values
    }

    /// Ends the pods' waits. Returns after a cancellation, with the last changes on the disk.
    package func run() async {
        while !Task.isCancelled {
            await hasPending.wait { $0 }
            await Pulse.deadlines.nextBeat(ofMilliseconds: 1_000)
            endWaits(now: .now())
        }
        endWaits(now: MonotonicTime(nanoseconds: .max))
        // The folder logs a failure.
        try? await onThread { try self.flush() }
    }

    /// Writes the pods whose wait is over, and all that wait if no server answers.
    package func endWaits(now: MonotonicTime) {
        let isAway: Bool = isServerAway.withLock { $0 }
        tracked.withLock { tracked in
            for (uid, pod) in tracked?.pods ?? [:] where pod.isPending {
                guard isAway || pod.waitsUntil ?? now <= now else { continue }
                tracked?.pods[uid]?.waitsUntil = nil
                for name in pod.needs {
                    guard let values = tracked?.unwritten.removeValue(forKey: name) else {
                        continue
                    }
                    folder.replace(name, with: values)
                }
                write(tracked?.pods[uid])
            }
            let isLeft: Bool = tracked?.pods.values.contains(where: \.isPending) == true
            hasPending.update { $0 = isLeft }
        }
    }

    /// Puts all changes on the disk, apart from the pods that wait. Those that fail are tried
    /// again. Blocking.
    package func flush() throws { try folder.flush() }

    /// Removes all files, also those that could not be read, and saves no pod after that. Blocking.
    package func erase() throws {
        tracked.withLock { $0 = nil }
        try folder.erase()
    }

    /// Does nothing after `erase`.
    private func change(_ body: (inout Tracked) -> Void) {
        tracked.withLock { slot in
            guard var tracked: Tracked = slot.take() else { return }
            body(&tracked)
            slot = tracked
        }
    }

    private func write(_ pod: Pod?) {
        guard let pod, pod.waitsUntil == nil, let object: Object = pod.object else { return }
        let saved = SavedPod(json: object.json, revision: object.revision, needs: pod.needs)
        folder.replace(Self.podPrefix + object.uid, with: saved.keys)
    }

    /// Writes a read unless only waiting pods need it.
    private func keep(_ values: [KeyValue], as name: String, in tracked: inout Tracked) {
        let isWritten: Bool = tracked.pods.values.contains {
            $0.waitsUntil == nil && $0.needs.contains(name)
        }
        tracked.unwritten[name] = isWritten ? nil : values
        if isWritten { folder.replace(name, with: values) }
    }

    private func drop(_ names: Set<String>, from tracked: inout Tracked) {
        for name in names where !tracked.pods.values.contains(where: { $0.needs.contains(name) }) {
            tracked.unwritten[name] = nil
            folder.remove(name)
        }
    }
}
