import Basics
import Kinds
import Objects
import Views

extension Examination {
    /// What a pod that is not ready waits for, where no rule has found a fault. It becomes a fault
    /// once it has lasted. Nil if the pod is not meant to be ready.
    func delay(of pod: Pod) -> PodTrouble? {
        let (since, isBatch) = (pod.unreadySince, pod.object.controllerOwner?.kind == "Job")
        /// Without `seconds`, another rule or the pod's controller sets the limit.
        func waiting(_ what: String, seconds: Int64? = nil, from start: WallTime? = nil)
            -> PodTrouble
        {
            var trouble = PodTrouble(
                reason: pod.status.phase == "Pending" ? "SlowStart" : "NotReady",
                predicate: "waits for \(what)")
            guard let seconds, hasPassed(seconds, since: since),
                hasPassed(seconds, since: start ?? since)
            else {
                trouble.isWithinGrace = true
                return trouble
            }
            trouble.predicate = "has waited more than \(seconds / 60) minutes for \(what)"
            trouble.related = inputs(of: pod)
            return trouble.citing(
                latestEvent(of: pod.object, since: since) { $0.type == "Warning" })
        }
        if pod.spec.nodeName.isEmpty {
            if let gate = pod.spec.schedulingGates.first {
                return waiting("the removal of its scheduling gate \(gate.name)")
            }
            let claim = unboundClaims(of: pod).first
            return waiting(claim.map { "a volume for \($0)" } ?? "a node", seconds: 600)
        }
        if pod.object.condition("PodReadyToStartContainers", is: "False") != nil {
            return waiting("its volumes and its sandbox", seconds: 120)
        }
        if let containers = pod.object.condition("ContainersReady", is: "True") {
            let gates = pod.spec.readinessGates.map(\.conditionType)
                .filter { pod.object.condition($0, is: "True") == nil }
            return waiting(
                gates.isEmpty ? "a report from its node" : "its readiness gate \(gates.listed)",
                seconds: 120, from: containers.lastTransitionTime)
        }
        guard !pod.containerStatuses.isEmpty else {
            return waiting("node/\(pod.spec.nodeName) to start it", seconds: 120)
        }
        guard let status = pod.containerStatuses.first(where: { !$0.ready && !pod.hasFinished($0) })
        else {
            let all = pod.status.containerStatuses
            guard isBatch, let rest = all.first(where: { $0.state.running.exists }),
                let done = all.first(where: { $0.name == pod.spec.containers.first?.name }),
                pod.hasFinished(done)
            else { return nil }
            // A container that listens is a server, which does not end by itself.
            var trouble = waiting(
                "container \(rest.name) to end, although container \(done.name) has finished",
                seconds: listeners(of: pod)?.isEmpty == false ? 120 : nil,
                from: done.state.terminated.finishedAt)
            trouble.evidence.append(socketList(of: pod))
            trouble.next = "if it is a sidecar, make it an init container with restartPolicy Always"
            return trouble
        }
        let name = status.name
        let container = pod.container(name)
        guard let start = status.state.running.startedAt else {
            if let exit = status.state.terminated.ifPresent ?? status.lastState.terminated.ifPresent
            {
                return waiting(
                    "another try of container \(name), which exited with code \(exit.exitCode)",
                    seconds: isBatch ? nil : 360, from: exit.finishedAt)
            }
            return waiting(
                "the image \(container.image) and the start of container \(name)", seconds: 300,
                from: pod.containerStatuses.compactMap(\.state.terminated.finishedAt).max())
        }
        var trouble: PodTrouble
        if pod.isInit(name), container.restartPolicy != "Always" {
            trouble = waiting(
                "its init container \(name) to finish", seconds: isBatch ? 600 : 120, from: start)
        } else if status.started == false, container.startupProbe.exists {
            trouble = waiting("the startup probe of container \(name)")
        } else if status.started != false, container.readinessProbe.exists {
            trouble = waiting("the readiness probe of container \(name)")
        } else {
            trouble = waiting("container \(name) to become ready", seconds: 120, from: start)
        }
        trouble.next = "read \(pod.id.kubectl("logs", "-c \(name)"))"
        trouble.log = pod.log(of: name)
        return trouble
    }
}

extension Pod {
    /// Nil for a ready pod.
    var unreadySince: WallTime? {
        guard !isReady else { return nil }
        let condition =
            object.condition("Ready", is: "False")
            ?? object.condition("PodReadyToStartContainers", is: "False")
        return condition?.lastTransitionTime ?? object.creationTimestamp
    }

    var mainLog: LogSource? { spec.containers.first.map { log(of: $0.name) } }

    func log(of container: String, isPrevious: Bool = false, hasEnded: Bool = false) -> LogSource {
        LogSource(
            pod: id, node: spec.nodeName, container: container, isPrevious: isPrevious,
            hasEnded: hasEnded)
    }

    func isInit(_ name: String) -> Bool { spec.initContainers.contains { $0.name == name } }

    fileprivate func hasFinished(_ status: CoreV1.ContainerStatus) -> Bool {
        status.state.terminated.ifPresent?.exitCode == 0
            && (spec.restartPolicy != "Always" || isInit(status.name))
    }
}
