import AgentCore
import Basics
import Host
import Logging
import Objects
import PodRuntime
import Resources

extension NodeAgent {
    /// Ends the containers as a deletion would, but leaves their pods to start again with the next
    /// agent. Critical pods go last. Call it while `run()` runs, and `stopPods()` afterwards.
    public func drainPods() async {
        let pods = await withCheckedContinuation { mailbox.post(.freeze($0)) }
        for isCritical in [false, true] where !Task.isCancelled {
            await withDiscardingTaskGroup { group in
                for pod in pods where Eviction.isCritical(pod.object) == isCritical {
                    group.addTask { await self.drain(pod) }
                }
            }
        }
    }

    /// All hooks run at once, and the sidecars stop last, in reverse. They share one grace period.
    private func drain(_ pod: PodSnapshot) async {
        let (began, grace) = (MonotonicTime.now(), pod.lifecycle.pod.graceSeconds)
        let running = await runtime.listContainers(sandbox: pod.uid).filter { $0.state == .running }
        let directory = runtime.host.pod(pod.uid)
        @Sendable func stop(_ container: RuntimeContainer) async {
            let spent = Int64(clamping: MonotonicTime.now().milliseconds(since: began) / 1_000)
            await PodPauses.process.entering(pod.object.namespace) {
                await runtime.stopContainer(
                    container.id, graceMilliseconds: max(grace - spent, 2).secondsAsMilliseconds)
            }
        }
        let containers = pod.lifecycle.pod.all.flatMap { spec in
            running.filter { $0.name == spec.name }.map { (spec, $0) }
        }
        await withDiscardingTaskGroup { group in
            for (spec, container) in containers {
                group.addTask {
                    try? await self.runtime.host.blocking { try directory.markStopped(container) }
                    if grace > 0,
                        let failure = await self.run(
                            .preStop, spec, id: container.id, of: pod, seconds: grace)
                    {
                        self.configuration.log.warning(
                            "the preStop hook of \(pod.object.name)/\(spec.name): \(failure)")
                    }
                    if !spec.isInit { await stop(container) }
                }
            }
        }
        for (spec, container) in containers.reversed() where spec.isInit { await stop(container) }
    }
}
