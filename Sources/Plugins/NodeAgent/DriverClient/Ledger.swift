package import AgentCore
import Basics
import Documents
import Host
package import PodRuntime

/// The records of `Holdings` on the disk, in one file for each pod. See
/// docs/internals/formats/pod-state.md.
package final class Ledger<Entry: LedgerEntry>: Sendable {
    private let directory: String
    private let pods: Locked<[String: [String: Entry]]>
    private let writing: Locked<Void> = Locked(())

    /// Reads what an earlier agent left. It leaves out no record, because a volume or device that
    /// is in use would then pass for free. Blocking.
    package init(directory: String) throws {
        var pods: [String: [String: Entry]] = [:]
        for uid in try Files.entriesIfPresent(directory) where !uid.hasSuffix(".new") {
            let path: String = directory + "/" + uid
            let bytes: Bytes = try Files.read(path, bytesMax: .max)
            guard let json = try? JSON.parse(bytes), json["format"] == 1 else {
                throw HostError(
                    "\(path) is damaged or of a later release; to go on without it, remove it and"
                        + " reboot the host")
            }
            for member in json["entries"]?.objectValue ?? JSONObject() {
                pods[uid, default: [:]][member.key] = Entry(member.value)
            }
        }
        self.directory = directory
        self.pods = Locked(pods)
    }

    /// By pod uid and key.
    package var all: [String: [String: Entry]] { pods.withLock { $0 } }

    package subscript(pod: String) -> [String: Entry] { pods.withLock { $0[pod] } ?? [:] }

    /// Sets an entry, or with nil removes it, and syncs the pod's file. A failure changes nothing.
    package func set(_ entry: Entry?, key: String, pod: String, on host: RuntimeHost)
        async throws(RuntimeError)
    {
        try await host.blocking { [self] in
            try writing.withLock { _ throws(FileError) in
                var entries: [String: Entry] = self[pod]
                entries[key] = entry
                try write(entries, to: directory + "/" + pod)
                pods.withLock { [entries] in $0[pod] = entries.isEmpty ? nil : entries }
            }
        }
    }

    private func write(_ entries: [String: Entry], to path: String) throws(FileError) {
        guard !entries.isEmpty else { return Files.remove(path) }
        var json: JSON = ["format": 1]
        for (key, entry) in entries.sorted(by: { $0.key < $1.key }) {
            json.set(entry.json, at: "entries", key)
        }
        try Files.makeDirectories(directory)
        try Files.replace(path, with: json.bytes(), syncs: true)
    }
}
