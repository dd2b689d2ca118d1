import Documents
import Kinds
package import Objects
import PodRules
import Views

/// The findings about a workload's spec, by the step of a pod's life that they prevent.
struct Obstacles {
    var creation: Examination.Handle?
    var scheduling: Examination.Handle?
    var start: Examination.Handle?
    var probing: Examination.Handle?
}

extension Examination {
    /// Follows all that the workload's pods need, whether or not one is starting now.
    func checkReferences(of workload: Workload) -> Obstacles {
        let (id, spec) = (workload.id, workload.template.spec)
        var start = checkInputs(of: spec, for: id)
        let strategy = AppsV1.StatefulSet(workload.object).spec.updateStrategy
        // Other workloads are about to replace the pods of their earlier templates.
        if strategy.type == "OnDelete" || strategy.rollingUpdate.partition ?? 0 > 0
            || AppsV1.Deployment(workload.object).spec.paused
        {
            for pod in workload.pods where pod.isActive {
                start += checkInputs(of: pod.spec, for: id)
            }
        }
        var needed: [ObjectID] = []
        // A controller makes the default account.
        if spec.serviceAccountName != "default" {
            needed.append(ObjectID(.serviceAccount, id.namespace, spec.serviceAccountName))
        }
        if id.kind != .pod {
            needed.append(ObjectID(.priorityClass, "", spec.priorityClassName))
            if let name = spec.runtimeClassName { needed.append(ObjectID(.runtimeClass, "", name)) }
        }
        let creation = needed.compactMap { require($0, by: id, "needs") }
        let scheduling =
            checkClaims(of: workload) + [checkPlacement(of: workload)].compactMap { $0 }
        return Obstacles(
            creation: creation.first, scheduling: scheduling.first, start: start.first,
            probing: spec.allContainers.flatMap { checkProbes(of: $0, for: id) }.first)
    }

    private func checkInputs(of spec: CoreV1.PodSpec, for id: ObjectID) -> [Handle] {
        var result: [Handle] = []
        let verb = id.kind == .pod ? "cannot start again without" : "cannot start a pod without"
        for input in PodInput.all(of: spec, in: id.namespace) where input.isUnmet(in: view) {
            let use = "\(input.use) names it"
            if let missing = require(input.source, by: id, verb, evidence: use) {
                result.append(missing)
            }
            for key in input.missingKeys(in: view) {
                let present = input.data(in: view).flatMap { $0.keys }.listed
                let finding = Finding(
                    "MissingKey", id, "\(verb) the key \(key), which \(input.source) lacks",
                    detail: "\(input.source) \(key)", evidence: [use, "its keys: \(present)"],
                    next: "add the key with \(input.source.kubectl("edit")), or name another",
                    sources: [input.source])
                result.append(report(finding))
            }
        }
        return result
    }

    private func checkClaims(of workload: Workload) -> [Handle] {
        let id = workload.id
        // A StatefulSet's claim templates replace the volumes of the same names.
        let replaced = AppsV1.StatefulSet(workload.object).spec.volumeClaimTemplates.map(
            \.metadata.name)
        let named = workload.template.spec.volumes.filter { !replaced.contains($0.name) }
        return named.compactMap { volume in
            guard let source = volume.persistentVolumeClaim.ifPresent else { return nil }
            let claim = ObjectID(.persistentVolumeClaim, id.namespace, source.claimName)
            let use = "the volume \(volume.name) names it"
            guard view[claim]?.isBeingDeleted == true else {
                return require(claim, by: id, "needs", evidence: use)
            }
            return report(
                Finding(
                    "ClaimDeleted", id, "needs \(claim), which is being deleted",
                    detail: claim.name,
                    evidence: [use, "the claim goes when its last pod ends"],
                    next: "copy its data while a pod runs, or see `martlet undo --help`",
                    sources: [claim]))
        }
    }

    private func checkPlacement(of workload: Workload) -> Handle? {
        let (id, spec) = (workload.id, workload.template.spec)
        guard id.kind != .daemonSet else { return nil }
        guard spec.nodeName.isEmpty else {
            return require(ObjectID(.node, "", spec.nodeName), by: id, "is tied to")
        }
        guard matchesNoNode(NodeAffinity(podSpec: spec.json)) else { return nil }
        let selector = LabelSelector(equalTo: spec.nodeSelector)
        return report(
            Finding(
                "NoMatchingNode", id, "asks for labels that no node has",
                evidence: [
                    selector.isEverything ? "it has a node affinity" : "it selects \(selector)"
                ],
                next:
                    "compare its nodeSelector and affinity with `kubectl get nodes --show-labels`",
                sources: [ObjectID(.node)]))
    }

    private func checkProbes(of container: CoreV1.Container, for id: ObjectID) -> [Handle] {
        [container.startupProbe, container.readinessProbe, container.livenessProbe].compactMap {
            guard let name = ($0.httpGet.port ?? $0.tcpSocket.port)?.stringValue,
                !container.ports.contains(where: { $0.name == name })
            else { return nil }
            return report(
                Finding(
                    "MissingProbePort", id,
                    "probes the port \(name), which container \(container.name) does not declare",
                    detail: "\(container.name) \(name)",
                    next: "give a port of the container that name, or probe a number"))
        }
    }
}

extension LabelSelector {
    package init(equalTo labels: [String: String]) {
        self.init(
            labels.sorted { $0.key < $1.key }.map {
                Requirement(key: $0.key, operator: .equals, values: [$0.value])
            })
    }
}
