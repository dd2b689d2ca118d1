import Basics
import Host
import HostState
import ObjectCache

/// The pod records that this host's agents write, and the answers to them.
struct AgentFiles {
    private let directories: [String: String]
    private let wakeup: Wakeup
    private var watch: FolderWatch?
    /// The identities of the folders that `watch` is on.
    private var watched: [[UInt64]?]?
    private let mayHaveChanged: Locked<Bool> = Locked(true)
    /// By node.
    private(set) var records: [String: [PodRecord]] = [:]
    /// By node and address.
    private var answers: [String: [String: Clearance]]
    private var unwritten: Set<String> = []

    /// Signals `wakeup` when there may be something to `read`.
    init(_ directories: [String: String], wakeup: Wakeup) {
        self.directories = directories
        self.wakeup = wakeup
        answers = directories.mapValues(Clearance.read)
        renewWatch()
    }

    /// The removal of a folder ends its watch, which signals once more.
    private mutating func renewWatch() {
        let folders: [String] = directories.values.sorted()
        guard folders.map(Files.identity) != watched else { return }
        for folder in folders { try? Files.makeDirectories(folder) }
        watched = folders.map(Files.identity)
        watch = FolderWatch(folders) { [mayHaveChanged, wakeup] in
            mayHaveChanged.withLock { $0 = true }
            wakeup.signal()
        }
    }

    /// False if the kernel gives no watch, so that nothing signals.
    var isWatching: Bool { watch != nil }

    var hasUnanswered: Bool {
        records.contains { node, records in
            records.contains { answers[node]?[$0.address.description]?.token != $0.token }
        }
    }

    /// The addresses that have left the pod for which they were last answered.
    var released: [IPAddress] {
        records.flatMap { (node, records) -> [IPAddress] in
            let held: Set<[String]> = Set(
                records.flatMap { record in record.addresses.map { ["\($0)", record.pod.uid] } })
            return answers[node, default: [:]].filter { !held.contains([$0.key, $0.value.uid]) }
                .keys.compactMap { IPAddress($0) }
        }
    }

    /// Returns whether `records` has changed.
    mutating func read() -> Bool {
        let isDue: Bool = mayHaveChanged.withLock { flag in
            defer { flag = false }
            return flag
        }
        guard isDue || watch == nil else { return false }
        renewWatch()
        let old: [String: [PodRecord]] = records
        // Pods keep their rules while a removed file waits to be written again.
        for (node, directory) in directories {
            records[node] =
                PodRecord.read(in: directory)?.filter { !$0.usesHostNetwork } ?? old[node]
        }
        return records != old
    }

    /// Answers every record. A pod that has been cleared stays so, since its rules remain.
    mutating func answer(warn: (String) -> Void, problem: (PodRecord) -> String?) {
        for (node, records) in records {
            var new: [String: Clearance] = [:]
            for record in records {
                let address: String = record.address.description
                var answer = Clearance(uid: record.pod.uid, token: record.token, problem: nil)
                if answers[node]?[address] != answer { answer.problem = problem(record) }
                // The entry for a second address only tells when that is released.
                for own in record.addresses { new[own.description] = answer }
            }
            guard new != answers[node] || unwritten.contains(node),
                let directory = directories[node]
            else { continue }
            answers[node] = new
            do {
                try Clearance.write(new, in: directory)
                unwritten.remove(node)
            } catch {
                if unwritten.insert(node).inserted { warn("new pods cannot start: \(error)") }
            }
        }
    }
}
