import Basics
import Documents
import Kinds
import Objects
import PodRules
import Views

extension Examination {
    /// The default `backoffLimit`. A Job with a higher one could fail unnoticed for hours.
    private static let jobRetries: Int64 = 6
    private static let signals: [Int64: String] = [
        132: "SIGILL", 134: "SIGABRT", 135: "SIGBUS", 136: "SIGFPE", 137: "SIGKILL", 139: "SIGSEGV",
        143: "SIGTERM",
    ]

    /// Why a container of an active pod does not start, keep running or become ready.
    func containerTrouble(_ status: CoreV1.ContainerStatus, of pod: Pod, _ obstacles: Obstacles)
        -> PodTrouble?
    {
        if status.ready, status.restartCount == 0 { return nil }
        let waiting = status.state.waiting
        switch waiting.reason {
        case "", "ContainerCreating", "PodInitializing", "CrashLoopBackOff",
            "RestartingAllContainers":
            return crash(of: status, in: pod) ?? probeTrouble(status, of: pod, obstacles)
        case "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName":
            return pullTrouble(status, of: pod)
        case "NetworkNotReady":
            let node = pod.spec.nodeName
            return PodTrouble(
                reason: "NetworkNotReady", predicate: "waits for the network rules of node/\(node)",
                detail: node, evidence: [waiting.message],
                next: "run `martlet status` on that host",
                fault: .cluster)
        default:
            return PodTrouble(
                reason: "StartFailed", predicate: "cannot start container \(status.name)",
                detail: status.name, evidence: ["\(waiting.reason): \(waiting.message)"],
                next: waiting.message.contains("runAsNonRoot")
                    ? "set runAsUser to a number other than 0, or take runAsNonRoot out" : nil,
                related: inputs(of: pod),
                cause: waiting.reason == "CreateContainerConfigError" ? obstacles.start : nil)
        }
    }

    private func crash(of status: CoreV1.ContainerStatus, in pod: Pod) -> PodTrouble? {
        guard let exit = status.state.terminated.ifPresent ?? status.lastState.terminated.ifPresent,
            pod.object.controllerOwner?.kind != "Job" || status.restartCount > Self.jobRetries
        else { return nil }
        let isInit = pod.isInit(status.name)
        let policy =
            pod.container(status.name).restartPolicy ?? (isInit ? "" : pod.spec.restartPolicy)
        if exit.exitCode == 0, policy != "Always" { return nil }
        // A run that ended with its node says nothing about the one that has followed it.
        if exit.reason == "Unknown", status.state.running.exists { return nil }
        let lasted = (exit.finishedAt?.seconds ?? 0) - (exit.startedAt?.seconds ?? 0)
        // A run that has clearly outlived the one before it has recovered.
        if hasPassed(min(600, 2 * lasted + 10), since: status.state.running.startedAt) {
            return nil
        }
        let trouble = exitTrouble(exit, status, of: pod)
        guard ["Crashed", "Killed", "Exited"].contains(trouble.reason) else { return trouble }
        // A single exit is no fault if a restart follows: hosts reboot, and programs start early.
        let repeats = status.restartCount >= (status.state.running.exists ? 2 : 1) && lasted < 600
        let staysDown = policy == "Never" || status.state.waiting.reason == "CrashLoopBackOff"
        return repeats || staysDown ? trouble : nil
    }

    /// Tells apart the reasons for which a container has ended.
    func exitTrouble(
        _ exit: CoreV1.ContainerStateTerminated, _ status: CoreV1.ContainerStatus, of pod: Pod
    ) -> PodTrouble {
        let (name, code) = (status.name, exit.exitCode)
        let logs = pod.id.kubectl(
            "logs", "-c \(name)" + (status.state.terminated.exists ? "" : " --previous"))
        func trouble(_ reason: String, _ what: String, next: String? = nil) -> PodTrouble {
            PodTrouble(
                reason: reason, predicate: "has a container, \(name), that \(what)", detail: name,
                evidence: ["exit code \(code), restarts: \(status.restartCount)", exit.message],
                next: next ?? "read \(logs)", related: inputs(of: pod),
                log: pod.log(of: name, isPrevious: !status.state.terminated.exists, hasEnded: true),
                runSeconds: exit.runSeconds)
        }
        if exit.reason == "OOMKilled" {
            let limit = pod.container(name).resources.limits["memory"]?.stringValue
            var shortage = trouble(
                "OutOfMemory", "ran out of memory" + (limit.map { " at its limit of \($0)" } ?? ""),
                next: "give it more memory, or make it use less")
            let asked = pod.workload.template.spec.allContainers.first { $0.name == name }
            if limit != nil, let asked, asked.resources.limits["memory"] == nil {
                shortage.related.append(ObjectID(.limitRange, pod.object.namespace))
                shortage.evidence.append(
                    "its template sets no such limit, so a LimitRange may have")
            }
            return shortage
        }
        // Repeats of an event are written late, so an older one explains an end by a signal too.
        let since =
            code == 137 || code == 143 ? exit.startedAt?.adding(seconds: -600) : exit.startedAt
        for probe in ["Liveness", "Startup"] {
            let text = "Container \(name) failed \(probe.lowercased()) probe"
            guard
                let kill = latestEvent(
                    of: pod.object, since: since, where: { $0.message.hasPrefix(text) })
            else { continue }
            let (container, failure) = (pod.container(name), lastFailure(ofProbe: probe, name, pod))
            let advice: String = Self.advice(
                on: probe == "Liveness" ? container.livenessProbe : container.startupProbe, failure)
            return trouble(
                probe + "ProbeFailed", "was killed for failing its \(probe.lowercased()) probe",
                next: "\(advice), check its timing, and read \(logs)"
            ).citing(failure ?? kill)
        }
        let hook = latestEvent(of: pod.object, since: since) {
            $0.reason == "FailedPostStartHook" && $0.isAbout(container: name)
        }
        if hook != nil {
            return trouble("HookFailed", "was killed because its postStart hook failed").citing(
                hook)
        }
        if ["StartError", "ContainerCannotRun"].contains(exit.reason) || code == 126 || code == 127
        {
            return trouble(
                "CommandFailed", "cannot run its command",
                next: Self.advice(onFailedStartOf: pod.container(name), exit.message))
        }
        if let signal = Self.signals[code] {
            return trouble("Killed", "was ended by \(signal), with code \(code)")
        }
        guard code == 0 else { return trouble("Crashed", "exited with code \(code)") }
        return trouble(
            "Exited", "keeps finishing and being restarted",
            next: "keep its command in the foreground, or run it as a Job")
    }

    private static func advice(onFailedStartOf container: CoreV1.Container, _ message: String)
        -> String
    {
        // crun, unlike runc, begins the system's error with a capital.
        let cause: String = message.lowercased()
        if cause.contains("exec format error") { return architectureAdvice }
        if cause.contains("not a directory"), cause.contains("mount") {
            return
                "a folder is mounted on a file, or a file on a folder: check mountPath and subPath"
        }
        let program: String = container.command.first ?? ""
        if program.contains(" ") {
            return "no shell splits the command: give the program and each argument as an item of "
                + "their own, or begin with sh and -c"
        }
        if program.hasPrefix("-") {
            return "command replaces the image's entrypoint: put the flags into args"
        }
        let cover: CoreV1.VolumeMount? = container.volumeMounts.filter {
            let folder: String = $0.mountPath + ($0.mountPath.hasSuffix("/") ? "" : "/")
            return !$0.mountPath.isEmpty
                && ((program + "/").hasPrefix(folder) || message.contains(folder)
                    || message.contains("\"\($0.mountPath)\""))
        }.max { $0.mountPath.count < $1.mountPath.count }
        guard let cover else {
            return "check that the image has the command, and that it is executable"
        }
        if !cover.subPath.isEmpty || !cover.subPathExpr.isEmpty {
            return "the command comes from the volume \(cover.name) at \(cover.mountPath): check "
                + "that its subPath exists and is executable, as with defaultMode 0755"
        }
        return cause.contains("permission denied")
            ? "make the command in the volume \(cover.name) executable, as with defaultMode 0755"
            : "the volume \(cover.name) hides what the image has in \(cover.mountPath): mount it "
                + "elsewhere, or mount single files with subPath"
    }

    private func probeTrouble(_ status: CoreV1.ContainerStatus, of pod: Pod, _ obstacles: Obstacles)
        -> PodTrouble?
    {
        let name = status.name
        guard !status.ready, status.started != false, let start = status.state.running.startedAt,
            let probe = pod.container(name).readinessProbe.ifPresent
        else { return nil }
        func allowance(_ probe: CoreV1.Probe, rounds: Int64) -> Int64 {
            func bounded(_ value: Int64) -> Int64 { min(max(value, 0), 86_400) }
            return bounded(probe.initialDelaySeconds)
                + rounds * bounded(probe.periodSeconds) * bounded(probe.failureThreshold)
        }
        let startup = allowance(pod.container(name).startupProbe, rounds: 1)
        // A database is unready for a moment in a switchover, however long it has run.
        guard hasPassed(max(30, startup + allowance(probe, rounds: 2)), since: start),
            hasPassed(30, since: pod.unreadySince)
        else { return nil }
        let isOverNetwork = !probe.exec.exists
        let failure: CoreV1.Event? = lastFailure(ofProbe: "Readiness", name, pod)
        let advice: String = Self.advice(on: probe, failure)
        var trouble = PodTrouble(
            reason: "ReadinessProbeFailed",
            predicate: "has a container, \(name), that fails its readiness probe", detail: name,
            next: "\(advice), and read \(pod.id.kubectl("logs", "-c \(name)"))",
            related: inputs(of: pod), cause: obstacles.probing, log: pod.log(of: name)
        ).citing(failure)
        if isOverNetwork, case let sockets = socketList(of: pod), !sockets.isEmpty {
            trouble.evidence.append(sockets)
        }
        return trouble
    }

    private static func advice(on probe: CoreV1.Probe, _ failure: CoreV1.Event?) -> String {
        if probe.exec.exists {
            let words: [String] = probe.exec.command
            let operators: Set<String> = ["|", "||", "&&", ";", ">", ">>", "<", "2>&1"]
            let hasShell: Bool =
                words.contains { $0.hasSuffix("sh") }
                && words.contains { $0.hasPrefix("-") && $0.contains("c") }
            let needsShell: Bool =
                words.first?.contains(" ") == true || words.contains(where: operators.contains)
            return needsShell && !hasShell
                ? "no shell reads the probe's command: write it as sh, -c and one line"
                : "check the probe's command"
        }
        if probe.grpc.exists { return "check the probe's port and gRPC service" }
        guard probe.httpGet.exists else { return "check the probe's port" }
        if probe.httpGet.scheme == "HTTPS" {
            return "check that the probe's port speaks TLS, "
                + "or else set its scheme to HTTP; check its path"
        }
        return failure?.message.hasSuffix(" 400") == true
            ? "check the probe's port and path, and whether the port needs the scheme HTTPS"
            : "check the probe's port and path"
    }

    private func lastFailure(ofProbe probe: String, _ container: String, _ pod: Pod) -> CoreV1
        .Event?
    {
        latestEvent(of: pod.object) {
            $0.reason == "Unhealthy" && $0.message.hasPrefix(probe)
                && $0.isAbout(container: container)
        }
    }
}

extension Pod {
    func container(_ name: String) -> CoreV1.Container {
        spec.allContainers.first { $0.name == name } ?? .absent
    }
}

extension CoreV1.ContainerStateTerminated {
    /// Zero for a container that never started.
    fileprivate var runSeconds: Int64 {
        guard let start = startedAt?.seconds, start > 0, let end = finishedAt else { return 0 }
        return max(0, end.seconds - start)
    }
}

extension CoreV1.Event {
    fileprivate func isAbout(container: String) -> Bool {
        involvedObject.fieldPath.isEmpty || involvedObject.fieldPath.hasSuffix("{\(container)}")
    }
}
