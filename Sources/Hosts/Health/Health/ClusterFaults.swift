package import Basics
package import Diagnosis
import Host
package import HostFiles
import Kinds
import NetworkFaults
package import Objects
package import Views
import VolumeCopies

/// The findings for which the cluster is to blame, sorted into the checks of `martlet status`.
package struct ClusterFaults: Sendable {
    package enum Area: String, Sendable, CaseIterable {
        case nodes, probes, enforcement, clocks, sandboxes, volumes, webhooks
    }

    /// Visits the objects of a kind in a namespace, or with nil in the cluster. The visitor
    /// returns false for one that it will have no use for in this list until the object changes.
    package typealias Lister = (ResourceKind, String?, (Object) -> Bool) async throws -> Void

    package let nodes: [CoreV1.Node]
    private var found: [Area: [Finding]] = [:]

    /// Leaves out what only follows from a node that is not Ready.
    package init(_ view: DiagnosisView) {
        nodes = view.all(.node).map { CoreV1.Node($0) }
        for finding in findings(view).keeping(where: { $0.fault == .cluster }) {
            found[Self.area(of: finding), default: []].append(finding)
        }
    }

    /// Reads only what such findings depend on. A claim is not stranded while a restore keeps its
    /// node's volumes in the server's `directory`, as a copy does for all other nodes.
    package init(on directory: DataDirectory, now: WallTime, _ list: Lister) async throws {
        var view = DiagnosisView(now: now)
        nonisolated(nonsending) func load(_ kind: ResourceKind, in namespace: String? = nil)
            async throws -> [Object]
        {
            var all: [Object] = []
            try await list(kind, namespace) {
                all.append($0)
                return true
            }
            view.load(kind, in: namespace, all)
            return all
        }
        // In this order, nothing names an object that was created after its kind was read.
        for kind: ResourceKind in [.persistentVolumeClaim, .persistentVolume, .node] {
            _ = try await load(kind)
        }
        try await list(.pod, nil) { pod in
            let status = CoreV1.Pod(pod).status
            let isReady = status.conditions.contains { $0.type == "Ready" && $0.status == "True" }
            guard !isReady, !["Succeeded", "Failed"].contains(status.phase) else { return false }
            view.insert(pod)
            return true
        }
        for namespace in Set(view.all(.pod).map(\.namespace)) {
            try await list(.event, namespace) {
                guard DiagnosisView.reads(event: $0) else { return false }
                view.insert($0)
                return true
            }
        }
        var hooks = try await load(.mutatingWebhookConfiguration)
        hooks += try await load(.validatingWebhookConfiguration)
        let backends = hooks.flatMap {
            AdmissionRegistrationV1.ValidatingWebhookConfiguration($0).webhooks
        }.compactMap { $0.clientConfig.service.ifPresent?.namespace }
        let kinds: [ResourceKind] = [
            .service, .endpointSlice, .deployment, .replicaSet, .statefulSet, .daemonSet, .pod,
        ]
        for namespace in Set(backends) where NameRules.dnsSubdomain(namespace).isEmpty {
            for kind in kinds { _ = try await load(kind, in: namespace) }
        }
        self.init(view)
        found[.volumes]?.removeAll { finding in
            finding.sources.contains {
                $0.kind == .node && Files.exists(RestoredVolumes.folder(of: $0.name, in: directory))
            }
        }
    }

    package subscript(area: Area) -> [Finding] { found[area] ?? [] }

    /// One line for each finding.
    package func problems(_ area: Area) -> [String] {
        self[area].map { finding in
            let evidence = finding.evidence.prefix(1).map { String($0.prefix(400)) }
            return ([finding.message] + evidence).joined(separator: ": ")
        }
    }

    /// What to say of an area without findings. Nil if it then needs no line.
    package func summary(_ area: Area) -> String? {
        switch area {
        case .nodes: counted(nodes.count, "node") + " Ready"
        case .probes: coverage([.podNetwork, .dns, .api], "no path is blocked")
        case .clocks: nodes.count > 1 ? coverage([.clock], "none is wrong") : nil
        case .sandboxes: "no pod is stuck"
        case .enforcement, .volumes, .webhooks: nil
        }
    }

    private func coverage(_ kinds: [MeasuredCondition], _ result: String) -> String? {
        let reports = nodes.map { node in
            (name: node.metadata.name, conditions: kinds.compactMap { $0.current(in: node) })
        }.filter { !$0.conditions.isEmpty }
        guard !reports.isEmpty else { return nil }
        let gaps = reports.compactMap { name, conditions in
            conditions.first { $0.status == "Unknown" }.map { "; not on \(name): \($0.message)" }
        }
        return "\(result), as measured on \(reports.count - gaps.count) of "
            + counted(nodes.count, "node") + gaps.prefix(3).joined()
    }

    private static func area(of finding: Finding) -> Area {
        if let kind = MeasuredCondition(rawValue: finding.reason) {
            return kind == .clock ? .clocks : .probes
        }
        if NetworkFault.Area(rawValue: finding.reason) != nil { return .enforcement }
        return switch finding.object.kind {
        case .node: .nodes
        case .persistentVolumeClaim: .volumes
        case .mutatingWebhookConfiguration, .validatingWebhookConfiguration: .webhooks
        default: .sandboxes
        }
    }
}
