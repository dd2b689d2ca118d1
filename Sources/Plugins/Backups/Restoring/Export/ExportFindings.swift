import Basics
import Credentials
import Documents
import GatewayKinds
import Host
import Kinds
import Objects
import Rewinding
import Tokens
import Views
import VolumeCopies

/// What an export has met that its user must know, or must act on.
package struct ExportFindings {
    private static let namesMax: Int = 5

    /// The number of objects in the snapshot.
    package internal(set) var count: Int = 0
    private var usedNodePorts: Set<Int> = []
    private var leftOut: [String] = []
    private var grantees: Set<String> = []
    private var copies: [String] = []
    private var addOns: Set<String> = []
    private var volumeCount: Int = 0
    private var removedHostCount: Int = 0
    private var foreignKeyCount: Int = 0

    mutating func note(otherKey key: Bytes) {
        if key.hasPrefix(HostKeys.revokedPrefix) { removedHostCount += 1 }
        if !key.hasPrefix(Bytes("/martlet/".utf8)) { foreignKeyCount += 1 }
    }

    mutating func note(leftOut object: Object) {
        if let grant = AccessGrant(record: object) {
            grantees.insert(grant.user)
        } else {
            leftOut.append("\(object.kind.singular)/\(object.name)")
        }
    }

    mutating func note(kept object: Object) {
        switch object.kind {
        case .service:
            let spec: CoreV1.ServiceSpec = CoreV1.Service(object).spec
            for port in spec.ports.map(\.nodePort) + [spec.healthCheckNodePort] where port > 0 {
                usedNodePorts.insert(Int(clamping: port))
            }
            if spec.type == "LoadBalancer" { addOns.insert("a load balancer") }
        case .namespace where object.label(PartRestore.cutOffLabel) != nil:
            copies.append(object.name)
        case .persistentVolume where LocalVolume(object.json) != nil: volumeCount += 1
        case .ingress: addOns.insert("an ingress controller")
        case GatewayAPI.gateway: addOns.insert("a Gateway controller")
        case .horizontalPodAutoscaler: addOns.insert("metrics-server")
        case .networkPolicy: addOns.insert("enforcement of NetworkPolicies")
        default: break
        }
    }

    /// The range, widened for Services that have their ports from an earlier one. kube-apiserver
    /// would report those for ever.
    package func nodePorts(covering range: ClosedRange<Int>) -> ClosedRange<Int> {
        usedNodePorts.reduce(range) { min($0.lowerBound, $1)...max($0.upperBound, $1) }
    }

    /// Lines for the user, each of which begins with `left out:` or `note:`.
    package var lines: [String] {
        var lines: [String] = ["left out: events, and Martlet's history and settings"]
        if !leftOut.isEmpty { lines.append("left out: Martlet's own \(Self.listed(leftOut))") }
        if !grantees.isEmpty {
            lines.append(
                "left out: the grants of \(Self.listed(grantees.sorted())), whose kubeconfigs only"
                    + " Martlet accepts")
        }
        if foreignKeyCount > 0 {
            lines.append(
                "left out: \(counted(foreignKeyCount, "key")) of other programs, which an export"
                    + " without --kubernetes has")
        }
        if volumeCount > 0 {
            lines.append(
                "note: keep the hosts' data directories, which hold the data of"
                    + " \(counted(volumeCount, "local volume")); new PVCs need the provisioner"
                    + " \(ExportedVolumes.provisioner)")
        }
        if !copies.isEmpty {
            lines.append(
                "note: Kubernetes does not cut copies off, so the pods in \(Self.listed(copies))"
                    + " will reach the original's systems")
        }
        if removedHostCount > 0 {
            lines.append(
                "note: kube-apiserver accepts the certificates of"
                    + " \(counted(removedHostCount, "removed host")) until they expire, unless you"
                    + " rotate the CAs first")
        }
        let needed: [String] = ["a CNI plugin", "kube-proxy", "CoreDNS"] + addOns.sorted()
        return lines + ["note: the cluster needs \(needed.joined(separator: ", "))"]
    }

    private static func listed(_ names: [String]) -> String {
        let shown: [String] = names.prefix(namesMax).map { Bytes($0.utf8).readable }
        let rest: String = names.count > namesMax ? " and \(names.count - namesMax) more" : ""
        return shown.joined(separator: ", ") + rest
    }
}
