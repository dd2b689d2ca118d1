import Basics
import HostState
import KernelState
import Kinds
import Objects
import Reconciling
import Views

/// Which pod has which address of one family.
///
/// On this host the agents' records decide, because a status may be late or gone. Elsewhere the
/// statuses decide, and an address that two pods report belongs to neither.
struct AddressBook {
    private struct Report {
        let pod: PodIdentity
        let node: String
    }

    private let nodes: Set<String>
    private let family: IPFamily
    private var reports: [IPAddress: [ObjectReference: Report]] = [:]
    /// The stored pods of this host, by uid. Their labels are newer than those in a record.
    private var stored: [String: PodIdentity] = [:]
    private var records: [IPAddress: PodIdentity] = [:]
    private var recordedNodes: Set<String> = []

    private(set) var owners: [IPAddress: PodIdentity] = [:]
    private(set) var addresses: [String: Set<IPAddress>] = [:]
    /// The pods whose rules this host holds.
    private(set) var local: [IPAddress: PodIdentity] = [:]
    /// Local addresses that other hosts still take for another pod's.
    private(set) var contested: Set<IPAddress> = []

    init(nodes: [String], family: IPFamily) {
        self.nodes = Set(nodes)
        self.family = family
    }

    /// Takes a change of a pod, and returns the addresses to `resolve`.
    mutating func apply(_ change: Change) -> Set<IPAddress> {
        var touched: Set<IPAddress> = []
        if let old = change.old {
            stored[old.uid] = nil
            if let address = address(of: old) {
                reports[address]?[change.reference] = nil
                if reports[address]?.isEmpty == true { reports[address] = nil }
                touched.insert(address)
            }
        }
        if let new = change.new {
            let report = Report(pod: PodIdentity(new), node: CoreV1.Pod(new).spec.nodeName)
            if nodes.contains(report.node) { stored[new.uid] = report.pod }
            if let address = address(of: new) {
                reports[address, default: [:]][change.reference] = report
                touched.insert(address)
            }
        }
        for case let pod? in [change.old, change.new]
        where nodes.contains(CoreV1.Pod(pod).spec.nodeName) {
            let uid: String = pod.uid
            touched.formUnion(records.filter { $0.value.uid == uid }.keys)
        }
        return touched
    }

    /// Takes the records of the nodes that have any, and returns the addresses to `resolve`.
    mutating func apply(_ byNode: [String: [PodRecord]]) -> Set<IPAddress> {
        var new: [IPAddress: PodIdentity] = [:]
        for record in byNode.values.joined() where !record.usesHostNetwork {
            for address in record.addresses where address.family == family {
                new[address] = record.pod
            }
        }
        var touched: Set<IPAddress> = Set(new.keys).union(records.keys).filter {
            new[$0] != records[$0]
        }
        if Set(byNode.keys) != recordedNodes { touched.formUnion(reports.keys) }
        (records, recordedNodes) = (new, Set(byNode.keys))
        return touched
    }

    /// Brings the results for one address up to date.
    mutating func resolve(_ address: IPAddress) {
        let reported: [Report] = reports[address].map { Array($0.values) } ?? []
        var owner: PodIdentity?
        contested.remove(address)
        let trustsStatus: Bool = ClusterMutant.isOn(.staleAddressTrusted) && !reported.isEmpty
        if let record = records[address], !trustsStatus {
            owner = stored[record.uid] ?? record
            local[address] = owner
            // By name, because a static pod and its mirror have different uids.
            let place: [String] = [record.namespace, record.name]
            if reported.contains(where: { [$0.pod.namespace, $0.pod.name] != place }) {
                contested.insert(address)
            }
        } else {
            let believed: [Report] = reported.filter {
                trustsStatus || !recordedNodes.contains($0.node)
            }
            owner = believed.count == 1 ? believed[0].pod : nil
            local[address] = believed.filter { nodes.contains($0.node) }.map(\.pod).min {
                $0.uid < $1.uid
            }
        }
        if let old = owners[address]?.namespace {
            addresses[old]?.remove(address)
            if addresses[old]?.isEmpty == true { addresses[old] = nil }
        }
        owners[address] = owner
        if let owner { addresses[owner.namespace, default: []].insert(address) }
    }

    /// A finished pod keeps its address in its status, but another pod may have it by now.
    private func address(of object: Object) -> IPAddress? {
        let pod = CoreV1.Pod(object)
        guard !pod.spec.hostNetwork, !["Succeeded", "Failed"].contains(pod.status.phase) else {
            return nil
        }
        return IPAddress(routable: pod.status.podIP, family)
            ?? pod.status.podIPs.compactMap { IPAddress(routable: $0.ip, family) }.first
    }
}
