import Basics
import Host
import HostState
import ObjectCache

/// The pod records that this host's agents write, and the answers to them.
struct AgentFiles {
    private let directories: [String: String]
    private let watch: FolderWatch?
    private let mayHaveChanged: Locked<Bool> = Locked(true)
    /// By node.
    private(set) var records: [String: [PodRecord]] = [:]
    /// By node and address.
    private var answers: [String: [String: Clearance]]
    private var unwritten: Set<String> = []

    /// Signals `wakeup` when there may be something to `read`.
    init(_ directories: [String: String], wakeup: Wakeup) {
        self.directories = directories
        for directory in directories.values { try? Files.makeDirectories(directory) }
        watch = FolderWatch(Array(directories.values)) { [mayHaveChanged] in
            mayHaveChanged.withLock { $0 = true }
            wakeup.signal()
        }
        answers = directories.mapValues(Clearance.read)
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
        let old: [String: [PodRecord]] = records
        records = directories.compactMapValues {
            PodRecord.read(in: $0)?.filter { !$0.usesHostNetwork }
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
