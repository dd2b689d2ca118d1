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

/// The node's pods and what they have read, kept in a `LastKnownFolder` so that they can start
/// again while no server answers. A file stays for as long as a pod needs it.
package final class SavedPods: Sendable {
    private struct Pod: Sendable {
        var object: Object?
        var needs: Set<String> = []
    }

    /// Sorts below the names of what a pod needs, so that its file is written after those.
    private static let podPrefix: String = "pod-"

    private let folder: LastKnownFolder
    private let log: Logger?
    /// By uid; nil after `erase`. The folder is changed under this lock, and so in the same order.
    private let tracked: Locked<[String: Pod]?>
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
        tracked = Locked(pods)
        if let failure {
            log?.warning("cannot read all of the saved pods: \(failure)")
        } else {
            drop(others, unlessNeededBy: pods)
        }
    }

    /// With the status that the agent last gave them.
    package var pods: [Object] {
        tracked.withLock { $0 ?? [:] }.values.compactMap(\.object).sorted { $0.uid < $1.uid }
    }

    /// From now on, keeps what is read for the pod.
    package func track(_ uid: String) {
        tracked.withLock { if $0?[uid] == nil { $0?[uid] = Pod() } }
    }

    /// Does nothing for a pod that is not tracked.
    package func save(_ pod: Object) {
        // The times of conditions move for as long as they cannot be written to the store.
        func essence(_ pod: Object) -> JSON {
            var pod: Object = pod
            pod.status["conditions"] = nil
            return pod.json
        }
        tracked.withLock { pods in
            guard let known = pods?[pod.uid], known.object.map(essence) != essence(pod) else {
                return
            }
            pods?[pod.uid]?.object = pod
            write(pods?[pod.uid])
        }
    }

    /// Drops what only this pod has read, because none of its containers will start again.
    package func release(_ uid: String) {
        tracked.withLock { pods in
            guard let needs = pods?[uid]?.needs, !needs.isEmpty else { return }
            pods?[uid]?.needs = []
            write(pods?[uid])
            drop(needs, unlessNeededBy: pods ?? [:])
        }
    }

    /// Drops the pod and what only it has read.
    package func forget(_ uid: String) {
        tracked.withLock { pods in
            guard let pod = pods?.removeValue(forKey: uid) else { return }
            folder.remove(Self.podPrefix + uid)
            drop(pod.needs, unlessNeededBy: pods ?? [:])
        }
    }

    func remember(_ values: [KeyValue], as name: String, for uid: String) {
        tracked.withLock { pods in
            guard let isNew = pods?[uid]?.needs.insert(name).inserted else { return }
            folder.replace(name, with: values)
            if isNew { write(pods?[uid]) }
        }
    }

    /// What was last remembered under the name, which the pod then needs too. Nil leaves the caller
    /// to wait for a server, so a file that cannot be read is logged.
    func recall(_ name: String, for uid: String) async -> [KeyValue]? {
        let saved: [KeyValue]?
        do {
            saved = try await onThread { [folder] in try folder.list(name) }
        } catch {
            if (error as? FileError)?.code != ENOENT {
                log?.warning("cannot read what was saved for pod \(uid): \(error)")
            }
            return nil
        }
        guard let values: [KeyValue] = saved else { return nil }
        // During the read, a server may have given newer values, or the file's last pod has gone.
        tracked.withLock { pods in
            guard pods?[uid]?.needs.insert(name).inserted == true else { return }
            let isShared: Bool =
                pods?.contains { $0.key != uid && $0.value.needs.contains(name) } == true
            if !isShared { folder.replace(name, with: values) }
            write(pods?[uid])
        }
        return values
    }

    /// Returns after a cancellation, with the last changes on the disk.
    package func flushWhenCancelled() async {
        while (try? await Task.sleep(for: .seconds(3_600))) != nil {}
        // The folder logs a failure.
        try? await onThread { try self.flush() }
    }

    /// Puts all changes on the disk. Those that fail are tried again. Blocking.
    package func flush() throws { try folder.flush() }

    /// Removes all files, also those that could not be read, and saves no pod after that. Blocking.
    package func erase() throws {
        tracked.withLock { $0 = nil }
        try folder.erase()
    }

    private func write(_ pod: Pod?) {
        guard let pod, let object: Object = pod.object else { return }
        let saved = SavedPod(json: object.json, revision: object.revision, needs: pod.needs)
        folder.replace(Self.podPrefix + object.uid, with: saved.keys)
    }

    private func drop(_ names: Set<String>, unlessNeededBy pods: [String: Pod]) {
        for name in names where !pods.values.contains(where: { $0.needs.contains(name) }) {
            folder.remove(name)
        }
    }
}
