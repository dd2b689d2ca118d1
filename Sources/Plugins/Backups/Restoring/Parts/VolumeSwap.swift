import Backup
import Basics
import Catalogue
import Documents
import HTTP
import History
import Host
import HostFiles
import KubernetesClient
import Objects
import Supervisor
import Views
import VolumeCopies

/// Gives claims other data, from any source. The data is staged on the nodes while the pods run;
/// one commit swaps the volumes and stops the pods; the next pods start when all of those have
/// stopped. Whoever stops before the commit has changed nothing. All calls block.
final class VolumeSwap: Sendable {
    private let nodes: NodeVolumes
    private let staged: Locked<[VolumePlace]>
    private let renewal: Task<Void, any Error>

    init(_ directory: DataDirectory) {
        let (nodes, staged) = (NodeVolumes(directory: directory), Locked<[VolumePlace]>([]))
        (self.nodes, self.staged) = (nodes, staged)
        renewal = Task {
            while true {
                try await Task.sleep(for: .seconds(60))
                // What has expired all the same is noticed before the commit.
                for place in staged.withLock({ $0 }) {
                    _ = try? await onThread { try nodes.call(.keep, place) }
                }
            }
        }
    }

    deinit { renewal.cancel() }

    /// Throws unless the place's node can stage a volume now.
    func probe(_ place: VolumePlace) throws { try nodes.call(.keep, place) }

    /// Returns what the node refused of the archive.
    func stage(_ archive: @escaping BackupFile.Source, at place: VolumePlace) throws -> String? {
        let answer: VolumeCall.Answer = try nodes.call(.stage, place, archive: archive)
        keep(place)
        return answer.omitted
    }

    /// Looks after a directory that has been staged.
    func keep(_ place: VolumePlace) { staged.withLock { $0.append(place) } }

    /// Removes what is staged and was never committed. A node that is away does so by itself.
    func discard() {
        for place in staged.withLock({ exchange(&$0, with: []) }) {
            _ = try? nodes.call(.discard, place)
        }
    }

    /// Sends a restore to the history API.
    func send(_ body: JSON, query: String) throws -> RestoreAnswer {
        let bytes: Bytes = body.bytes()
        guard bytes.count <= HistoryRequest.restoreBytesMax else {
            throw HostError("the objects take over \(HistoryRequest.restoreBytesMax >> 20) MiB")
        }
        return RestoreAnswer(
            try call("POST", "\(HistoryRequest.restorePath)?\(query)", body: bytes))
    }

    /// Throws unless every node still has what was staged there.
    func verify() throws {
        for place in staged.withLock({ $0 }) where try nodes.call(.keep, place).place != .staged {
            throw HostError("node \(place.node) no longer has the copied data")
        }
    }

    /// From here on, nothing is discarded: even a call that fails may have been stored.
    func commit(_ body: JSON, query: String) throws -> RestoreAnswer {
        staged.withLock { $0 = [] }
        do { return try send(body, query: query) } catch let refusal as KubernetesClient.Refusal
            where refusal.status < 500
        {
            throw refusal
        } catch {
            throw HostError("\(error)", remedy: .checkCommit)
        }
    }

    /// After the commit: waits for the nodes to put the volumes in place, and creates the pods
    /// again that have no controller to do it. Returns what is left to do.
    func release(_ places: [VolumePlace], in namespace: String, after answer: RestoreAnswer)
        -> [String]
    {
        var problems: [String] = answer.latePods.map {
            "pod/\($0) appeared during the swap and may have the old volume; restart it"
        }
        problems += awaitPlacement(places)
        for pod in answer.barePods {
            do { try restart(pod, in: namespace) } catch {
                problems.append(
                    "pod/\(pod.name) is not back (\(error)); once it is gone, run"
                        + " `martlet undo pod/\(pod.name) -n \(namespace)`")
            }
        }
        return problems
    }

    /// Waits for the nodes to put the volumes in place. Returns a line for each that is not.
    func awaitPlacement(_ places: [VolumePlace]) -> [String] {
        places.compactMap { place in
            do {
                try waitUntil("it is still staged", seconds: 60) {
                    try nodes.call(.keep, place).place == .placed
                }
                return nil
            } catch {
                return "\(place.name) is not in place on \(place.node) yet: \(error)"
            }
        }
    }

    private func restart(_ pod: RestoreAnswer.Pod, in namespace: String) throws {
        func current() throws -> MetaV1.ObjectMeta? {
            do {
                let path: String = "/api/v1/namespaces/\(namespace)/pods/\(pod.name)"
                return CoreV1.Pod(try call("GET", path)).metadata
            } catch let refusal as KubernetesClient.Refusal where refusal.status == 404 {
                return nil
            }
        }
        let grace = UInt64(clamping: try current()?.deletionGracePeriodSeconds ?? 0)
        try waitUntil("it is still stopping", seconds: min(grace, 3_600) + 120) {
            try current()?.uid != pod.uid
        }
        guard try current() == nil else { return }
        let query: String = "resource=pods&namespace=\(namespace)&name=\(pod.name)"
        _ = try call("POST", "\(HistoryRequest.pathPrefix)undo?\(query)")
    }

    /// On a connection of its own, since hours may lie between two calls.
    func call(_ method: String, _ target: String, body: Bytes = []) throws -> JSON {
        let connection: HTTPClientConnection = try VolumeTransfer.connect(through: nodes.directory)
        defer { connection.close() }
        return try blockOn {
            try await KubernetesClient(connection, within: .seconds(600))
                .call(method, target, body: body)
        }
    }
}
