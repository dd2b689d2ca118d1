import AgentCore
import Basics
import Controllers
package import Documents
package import History
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import PodRules
import Sandbox
package import Scheduler
import Store

/// Runs a change on a copy of a cluster until that settles. See docs/reference/history.md.
package final class Rehearsal {
    package struct Settings {
        package var serviceRange: String?
        package var scheduler: SchedulerConfiguration = SchedulerConfiguration()
        package var providesLocalStorage: Bool = true
        package var writesMax: Int = 100_000

        package init() {}
    }

    /// Longer than a pod tolerates a lost node by default.
    private static let quietSeconds: UInt64 = 330
    private static let simulatedSecondsMax: UInt64 = 7_200
    package static let realSecondsMax: UInt64 = 40
    private static let assumptions: [JSON] = [
        "containers that start become ready and keep running; running pods stay as they are",
        "operators, autoscalers, CronJobs, CSI drivers and scheduler extenders do not run",
        "admission webhooks see only the manifests, as a dry run",
        "where the scheduler has a free choice, it may choose another node",
    ]

    private let question: PlanQuestion
    private let settings: Settings
    private let sandbox: Sandbox
    private let effects: Effects
    private let admin = WriteOptions(user: .system("plan"), fieldManager: "kubectl")
    private let deadline: MonotonicTime = .now().advanced(milliseconds: realSecondsMax * 1_000)
    private var writes: Int = 0
    /// The budget that has run out.
    private var spent: String?

    package init(_ question: PlanQuestion, _ settings: Settings = Settings()) throws {
        self.question = question
        self.settings = settings
        sandbox = try Sandbox(seed: 1, start: .now(), serviceRange: settings.serviceRange)
        effects = Effects(sandbox, lostNodes: Set(question.lost))
    }

    /// The report, before it is cut down to what the user may read. Call it once.
    package func run() async throws -> JSON {
        let webhooks: [Bytes] = [
            ResourceKind.mutatingWebhookConfiguration, .validatingWebhookConfiguration,
        ]
        .map { $0.prefix().start }
        func isUsed(_ stored: PlanQuestion.Stored) -> Bool {
            !webhooks.contains(where: stored.key.hasPrefix)
        }
        try await sandbox.load(question.objects.filter(isUsed))
        effects.begin()
        sandbox.store.onCommit = { [unowned self] batch, _ in record(batch) }
        defer { sandbox.timeline.clear() }
        start()
        await sandbox.run(milliseconds: 100)
        try await sandbox.load(question.changes.filter(isUsed))
        for name in question.drained {
            guard let node: Object = sandbox.object(.node, "", name) else { continue }
            try await sandbox.edit(node, as: admin) { $0.spec["unschedulable"] = true }
        }
        await evict(question.drained.flatMap(sandbox.pods).filter(Self.isDrained))
        let isQuiet: Bool = await sandbox.settle(
            quietSeconds: Self.quietSeconds, limitSeconds: Self.simulatedSecondsMax)
        let budget: String = spent ?? "\(Self.simulatedSecondsMax) simulated seconds"
        return [
            "quiet": .bool(isQuiet),
            "seconds": .integer(Int64(sandbox.store.lastChange.nanoseconds / 1_000_000_000)),
            "items": .array(effects.items()), "assumptions": .array(Self.assumptions),
            "notes": isQuiet ? [] : [.string("the cluster was still changing after \(budget)")],
        ]
    }

    private func record(_ batch: CacheBatch) {
        effects.observe(batch)
        writes += batch.events.count { $0.kind != .lease }
        if writes > settings.writesMax { spent = "\(settings.writesMax) writes" }
        if MonotonicTime.now() > deadline { spent = "\(Self.realSecondsMax) seconds of computing" }
        if spent != nil { sandbox.timeline.isHalted = true }
    }

    private func start() {
        var controllers = ControllerService.Configuration()
        controllers.providesLocalStorage = settings.providesLocalStorage
        sandbox.addControllers(
            controllers, omitting: ["cronjob-controller", "horizontal-pod-autoscaler"])
        sandbox.addScheduler(settings.scheduler.withoutExtenders)
        let lost: Set<String> = Set(question.lost)
        for (index, node) in sandbox.all(.node).enumerated()
        where node.isReady && !lost.contains(node.name) {
            var profile = NodeProfile(of: node, number: index + 1)
            profile.renewMilliseconds = 45_000
            profile.behavior = { pod, container in
                var behavior = ContainerBehavior(ideal: container, of: pod)
                if !container.isInit { behavior.exit = nil }
                return behavior
            }
            sandbox.addHost(profile).node.inherit(
                sandbox.pods(onNode: node.name).filter(Self.isSteady))
        }
    }

    /// A pod that is just starting goes on. One that is stuck stays so.
    private static func isSteady(_ pod: Object) -> Bool {
        let statuses: [JSON] = ["initContainerStatuses", "containerStatuses"].flatMap {
            pod.status[$0]?.elements ?? []
        }
        return pod.status["phase"] != "Pending"
            || statuses.compactMap { $0.path("state", "waiting", "reason") }
                .contains { $0 != "ContainerCreating" && $0 != "PodInitializing" }
    }

    private static func isDrained(_ pod: Object) -> Bool {
        pod.controllerOwner?.kind != "DaemonSet" && StaticPod.mirrored(by: pod) == nil
    }

    /// As `kubectl drain` does, it tries again every five seconds.
    private func evict(_ pods: [Object]) async {
        var refused: [Object] = []
        effects.refusals = [:]
        for pod in pods where sandbox.object(.pod, pod.namespace, pod.name)?.uid == pod.uid {
            do { try await sandbox.evict(pod, as: admin) } catch {
                let cause: String? = error.details?["causes"]?[0]?["message"]?.stringValue
                effects.refusals[pod.uid] = cause ?? error.message
                refused.append(pod)
            }
        }
        guard !refused.isEmpty else { return }
        sandbox.timeline.after(5_000) { [unowned self, refused] in await evict(refused) }
    }
}
