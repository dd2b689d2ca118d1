public import Basics
public import HostState
public import Objects
import Views

/// Decides which pod holds which address of a node, and when a pod's NetworkPolicy rules are
/// confirmed for it. Pure.
public struct AddressLedger: Sendable {
    public enum Verdict: Sendable, Equatable {
        case waiting, cleared
        case refused(String)
    }

    /// By uid.
    public private(set) var records: [String: PodRecord] = [:]

    /// Continues from an earlier agent's records.
    public init(_ earlier: [PodRecord], using random: inout some RandomNumberGenerator) {
        for var record in earlier {
            // A reboot may have taken the rules that were confirmed for the old token.
            record.token = Self.token(&random)
            records[record.pod.uid] = record
        }
    }

    /// In the order of their file.
    public var sorted: [PodRecord] { records.values.sorted { $0.pod.uid < $1.pod.uid } }

    /// Whether the pod's containers may start, by the network process's answers.
    public static func verdict(on record: PodRecord, _ answers: [String: Clearance]) -> Verdict {
        if ClusterMutant.isOn(.startsBeforeRules) { return .cleared }
        guard let answer = answers[record.address.description], answer.token == record.token else {
            return .waiting
        }
        return answer.problem.map(Verdict.refused) ?? .cleared
    }

    /// The sandboxes of which `update` has to know whether a container runs in them.
    public static func doubtful(_ sandboxes: [PodSandbox], pods: [String: Object]) -> [String] {
        sandboxes.filter { !$0.isReady || pods[$0.id] == nil }.map(\.id)
    }

    /// `pods` are by uid, each with its present status. A sandbox with one of `hostAddresses` and
    /// without an object is taken to be in the host's network.
    public mutating func update(
        _ sandboxes: [PodSandbox], running: Set<String>, pods: [String: Object],
        hostAddresses: [IPAddress], using random: inout some RandomNumberGenerator
    ) {
        let old: [String: PodRecord] = records
        let taken: Set<String> = Set(sandboxes.filter(\.isReady).map(\.ip))
        records = [:]
        for sandbox in sandboxes {
            let (before, pod) = (old[sandbox.id], pods[sandbox.id])
            guard sandbox.isReady else {
                // Containers can outlive their sandbox.
                if let before, !taken.contains(before.address.description),
                    running.contains(sandbox.id)
                {
                    records[sandbox.id] = before
                    records[sandbox.id]?.isReady = false
                }
                continue
            }
            guard let address = IPAddress(sandbox.ip) else { continue }
            let bare = PodIdentity(
                uid: sandbox.id, namespace: sandbox.namespace, name: sandbox.name)
            let second: IPAddress? = IPAddress(sandbox.ipv6)
            let isSame: Bool = before?.address == address && before?.ipv6Address == second
            var record = PodRecord(
                pod.map(PodIdentity.init) ?? before?.pod ?? bare, address: address,
                token: (isSame ? before?.token : nil) ?? Self.token(&random))
            record.ipv6Address = second
            if let pod {
                record.usesHostNetwork = CoreV1.Pod(pod).spec.hostNetwork
                record.isReady = CoreV1.Pod(pod).status.conditions.contains {
                    $0.type == "Ready" && $0.status == "True"
                }
            } else {
                record.usesHostNetwork = hostAddresses.contains(address)
                record.isReady = running.contains(sandbox.id) && before?.isReady != false
            }
            records[sandbox.id] = record
        }
    }

    private static func token(_ random: inout some RandomNumberGenerator) -> String {
        String(random.next() as UInt64, radix: 16)
    }
}
