import AgentCore
package import Basics
import Documents
package import Host
package import Logging
package import Objects
import Store

/// The node's pods and what they have read, kept on its disk so that they can start again while
/// no server answers. Only the agent's user can read the files.
///
/// Changes are written in the background, so that no start waits for the disk.
package final class LastKnown: Sendable {
    private struct Pod: Sendable {
        var object: Object?
        var needs: Set<String> = []
    }

    private struct Change: Sendable {
        /// Nil removes the file.
        var record: LastKnownRecord?
        var number: Int
    }

    private struct State: Sendable {
        var pods: [String: Pod] = [:]
        /// Hashes of the values that have been saved, by file name.
        var hashes: [String: Int] = [:]
        var unwritten: [String: Change] = [:]
        var changes: Int = 0
        var isErased: Bool = false

        mutating func set(_ name: String, _ record: LastKnownRecord?) {
            changes += 1
            unwritten[name] = Change(record: record, number: changes)
        }

        mutating func setPod(_ uid: String) {
            guard let pod = pods[uid], let object = pod.object else { return }
            set("pod-" + uid, .pod(object, needs: pod.needs))
        }

        mutating func dropUnneeded(_ names: Set<String>) {
            for name in names where !pods.values.contains(where: { $0.needs.contains(name) }) {
                hashes[name] = nil
                set(name, nil)
            }
        }
    }

    private let directory: String
    private let state: Watched<State>
    private let readFailure: FileError?
    /// Held while the files are changed.
    private let disk: Locked<Void> = Locked(())
    /// Whether the last attempt to reach a server failed.
    package let isServerAway: Locked<Bool> = Locked(false)

    /// Reads what an earlier agent left, and drops the files that no pod needs. If a file cannot be
    /// read, it may need any of the others, and none is dropped. Blocking.
    package init(directory: String) {
        self.directory = directory
        var state = State()
        var (names, others): ([String], Set<String>) = ([], [])
        var failure: FileError?
        do { names = try Files.entriesIfPresent(directory) } catch { failure = error }
        for name in names {
            do throws(FileError) {
                if name.hasPrefix("pod-"),
                    case .pod(let pod, let needs) = try Self.load(directory + "/" + name),
                    name == "pod-" + pod.uid
                {
                    state.pods[pod.uid] = Pod(object: pod, needs: needs)
                } else {
                    others.insert(name)
                }
            } catch {
                failure = error
            }
        }
        if failure == nil { state.dropUnneeded(others) }
        readFailure = failure
        self.state = Watched(state)
    }

    /// Nil for a damaged file.
    private static func load(_ path: String) throws(FileError) -> LastKnownRecord? {
        LastKnownRecord(try Files.read(path, bytesMax: .max))
    }

    /// With the status that the agent last gave them.
    package var pods: [Object] {
        state.value.pods.values.compactMap(\.object).sorted { $0.uid < $1.uid }
    }

    /// From now on, keeps what is read for the pod.
    package func track(_ uid: String) {
        state.update { if !$0.isErased { $0.pods[uid] = $0.pods[uid] ?? Pod() } }
    }

    /// Does nothing for a pod that is not tracked.
    package func save(_ pod: Object) {
        // The times of conditions move for as long as they cannot be written to the store.
        @Sendable func essence(_ pod: Object) -> JSON {
            var pod: Object = pod
            pod.status["conditions"] = nil
            return pod.json
        }
        state.update { state in
            guard let known = state.pods[pod.uid], known.object.map(essence) != essence(pod) else {
                return
            }
            state.pods[pod.uid]?.object = pod
            state.setPod(pod.uid)
        }
    }

    /// Drops what only this pod has read, because none of its containers will start again.
    package func release(_ uid: String) {
        state.update { state in
            guard let needs = state.pods[uid]?.needs, !needs.isEmpty else { return }
            state.pods[uid]?.needs = []
            state.setPod(uid)
            state.dropUnneeded(needs)
        }
    }

    /// Drops the pod and what only it has read.
    package func forget(_ uid: String) {
        state.update { state in
            guard let pod = state.pods.removeValue(forKey: uid) else { return }
            state.set("pod-" + uid, nil)
            state.dropUnneeded(pod.needs)
        }
    }

    func remember(_ values: [KeyValue], as name: String, for uid: String) {
        var hasher = Hasher()
        for entry in values {
            hasher.combine(entry.key)
            unsafe entry.value.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
        let hash: Int = hasher.finalize()
        state.update { state in
            guard let isNew = state.pods[uid]?.needs.insert(name).inserted else { return }
            if isNew { state.setPod(uid) }
            if state.hashes.updateValue(hash, forKey: name) != hash {
                state.set(name, .values(values))
            }
        }
    }

    /// What was last remembered under the name, which the pod then needs too. Reads one file.
    func recall(_ name: String, for uid: String) -> [KeyValue]? {
        let change: Change? = state.value.unwritten[name]
        let record: LastKnownRecord? =
            change.map(\.record) ?? (try? Self.load(directory + "/" + name))
        guard case .values(let values) = record else { return nil }
        remember(values, as: name, for: uid)
        return values
    }

    /// Writes the changes as they come, and the last ones when the task is cancelled.
    package func run(on host: RuntimeHost, log: Logger) async {
        if let readFailure { log.warning("cannot read all of the saved pods: \(readFailure)") }
        var lastProblem: String?
        while !Task.isCancelled {
            await state.wait { !$0.unwritten.isEmpty }
            var problem: String?
            do {
                try await host.blocking { try self.flush() }
            } catch {
                problem = error.message
            }
            if let problem, problem != lastProblem, !Task.isCancelled {
                log.warning("cannot save the pods for a start without a server: \(problem)")
            }
            lastProblem = problem
            // Changes that follow each other closely share one write.
            try? await Task.sleep(for: .milliseconds(problem == nil ? 200 : 5_000))
        }
        try? flush()
    }

    /// Puts all changes on the disk. Those that fail are kept for the next call. Blocking.
    package func flush() throws(FileError) {
        try disk.withLock { _ throws(FileError) in try writeChanges() }
    }

    /// Removes all files, also those that could not be read, and saves no pod after that. Blocking.
    package func erase() throws(FileError) {
        state.update { $0 = State(isErased: true) }
        try disk.withLock { _ throws(FileError) in
            guard try Files.isPresent(directory) else { return }
            Files.remove(directory)
            try Files.sync(directory: Files.folder(of: directory))
        }
    }

    private func writeChanges() throws(FileError) {
        let changes: [String: Change] = state.value.unwritten
        guard !changes.isEmpty else { return }
        try Files.makeDirectories(directory)
        var failure: FileError?
        // A pod's file comes after those that it needs.
        for (name, change) in changes.sorted(by: { $0.key > $1.key }) {
            let path: String = directory + "/" + name
            do {
                if let record = change.record {
                    try Files.write(record.bytes, to: directory + "/.new", syncs: true)
                    try Files.rename(directory + "/.new", to: path)
                } else {
                    Files.remove(path)
                }
                state.update {
                    if $0.unwritten[name]?.number == change.number { $0.unwritten[name] = nil }
                }
            } catch {
                Files.remove(directory + "/.new")
                failure = error
            }
        }
        try Files.sync(directory: directory)
        if let failure { throw failure }
    }
}
