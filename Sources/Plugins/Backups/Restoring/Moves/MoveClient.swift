import Basics
import Documents
import HTTP
import Host
import HostFiles
import Kinds
import KubernetesClient
import Objects
import PodRules
import Rewinding
import Views
import VolumeCopies

/// The API calls of a move, for its command and for a server that takes over. All calls block.
final class MoveClient {
    private let directory: DataDirectory
    private var connection: HTTPClientConnection?

    init(_ directory: DataDirectory) { self.directory = directory }

    deinit { connection?.close() }

    @discardableResult
    func call(_ method: String, _ target: String, _ body: JSON? = nil) throws -> JSON {
        let isReused = connection != nil
        let open = try connection ?? VolumeTransfer.connect(through: directory)
        connection = open
        let type = method == "PATCH" ? "application/merge-patch+json" : "application/json"
        do {
            return try blockOn {
                try await KubernetesClient(open, within: .seconds(60))
                    .call(method, target, type: type, body: body?.bytes() ?? [])
            }
        } catch let error where !(error is KubernetesClient.Refusal) {
            disconnect()
            guard isReused, method == "GET" else { throw error }
            return try call(method, target)
        }
    }

    /// For a long pause, in which the server may close an idle connection.
    func disconnect() { connection.take()?.close() }

    func get(_ kind: ResourceKind, _ namespace: String, _ name: String) throws -> Object? {
        try passingOver([404]) { try call("GET", "\(Self.path(kind, namespace))/\(name)") }
            .map { Self.object(kind, $0) }
    }

    func list(_ kind: ResourceKind, in namespace: String = "") throws -> [Object] {
        MetaV1.PartialObjectMetadataList(try call("GET", Self.path(kind, namespace)))
            .items.map { Self.object(kind, $0.json) }
    }

    /// Takes the volumes, also from a move that holds them, which then cannot commit.
    func hold(_ record: MoveRecord) throws {
        for name in record.volumes {
            try setMessage(.string(VolumeHold.message(of: record.id)), of: name) { _ in true }
        }
    }

    func lift(_ record: MoveRecord) throws {
        for name in record.volumes {
            try setMessage(.null, of: name) { VolumeHold.holder(of: $0) == record.id }
        }
    }

    /// Deletes the pods, and waits until they have ended.
    func stop(_ pods: [Object]) throws {
        for pod in pods {
            let path = "\(Self.path(.pod, pod.namespace))/\(pod.name)"
            try passingOver([404, 409]) {
                try call("DELETE", path, ["preconditions": ["uid": .string(pod.uid)]])
            }
        }
        for pod in pods where !CoreV1.Pod(pod).spec.nodeName.isEmpty {
            let grace = UInt64(clamping: CoreV1.Pod(pod).spec.terminationGracePeriodSeconds ?? 30)
            try waitUntil("pod/\(pod.name) has not stopped", seconds: grace.saturatingAdd(60)) {
                let now = try get(.pod, pod.namespace, pod.name)
                return now?.uid != pod.uid || now?.hasFinished == true
            }
        }
    }

    /// Creates the record's pods again, as far as they were deleted. Throws if a later try may
    /// help, and returns a line for each pod that the API rejects.
    func restart(_ record: MoveRecord) throws -> [String] {
        try record.pods.compactMap { pod in
            var now: Object?
            try waitUntil("pod/\(pod.name) is still stopping", seconds: 10) {
                now = try get(.pod, pod.namespace, pod.name)
                return now?.uid != pod.uid || now?.isBeingDeleted == false
            }
            guard now == nil else { return nil }
            do {
                try passingOver([409]) {
                    try call(
                        "POST", Self.path(.pod, pod.namespace), MovePlan.successor(of: pod).json)
                }
                return nil
            } catch let refusal as KubernetesClient.Refusal
                where [400, 403, 404, 422].contains(refusal.status)
            {
                return "pod/\(pod.name) is not back (\(refusal)); once that is put right, run"
                    + " `martlet undo pod/\(pod.name) -n \(pod.namespace)`"
            }
        }
    }

    private func setMessage(_ message: JSON, of name: String, if applies: (Object) -> Bool) throws {
        let path = "\(Self.path(.persistentVolume, ""))/\(name)/status"
        for _ in 0..<20 {
            guard let volume = try get(.persistentVolume, "", name), applies(volume) else { return }
            let patch: JSON = [
                "metadata": ["resourceVersion": .string(String(volume.revision))],
                "status": ["message": message],
            ]
            if case .some = try passingOver([404, 409], { try call("PATCH", path, patch) }) {
                return
            }
        }
        throw HostError("the volume \(name) keeps changing")
    }

    @discardableResult
    private func passingOver(_ statuses: [Int], _ body: () throws -> JSON) throws -> JSON? {
        do { return try body() } catch let refusal as KubernetesClient.Refusal
            where statuses.contains(refusal.status)
        {
            return .none
        }
    }

    private static func object(_ kind: ResourceKind, _ json: JSON) -> Object {
        Object(kind: kind, json: json, revision: Int64(AnyKind(json).metadata.resourceVersion) ?? 0)
    }

    private static func path(_ kind: ResourceKind, _ namespace: String) -> String {
        (kind.group.isEmpty ? "/api/" : "/apis/") + kind.apiVersion
            + (namespace.isEmpty ? "/" : "/namespaces/\(namespace)/") + kind.plural
    }
}
