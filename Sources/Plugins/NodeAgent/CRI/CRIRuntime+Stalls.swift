import Basics
import CRIClient
import Host
import Stalls

/// The agent supervises its private containerd, so it also replaces one that stalls.
extension CRIRuntime {
    private static let probeMilliseconds: UInt64 = 4_000
    /// A containerd that starts may wait a minute for each shim, so it is watched only after its
    /// first answer, or after this time.
    private static let startMilliseconds: UInt64 = 180_000

    /// Runs until the task is cancelled. The counter is the number of listings that have ended.
    func replaceWhenStalled(_ daemon: Containerd) async {
        let answers: Locked<UInt64> = Locked(1)
        async let _: Void = keepListing(answers)
        var watchdog = ChildWatchdog("containerd")
        var watched: (pid: Int32?, since: MonotonicTime?) = (daemon.pid, nil)
        while await Pulse.deadlines.nextBeat(ofMilliseconds: ChildWatchdog.intervalMilliseconds) {
            let now = MonotonicTime.now()
            let hasAnswered: Bool = answers.withLock { exchange(&$0, with: 0) } > 0
            let starting: UInt64 = now.milliseconds(since: watched.since ?? now)
            if watched.pid != daemon.pid {
                watchdog.childEnded()
                watched = (daemon.pid, now)
            } else if hasAnswered || starting > Self.startMilliseconds {
                watchdog.hear(ProgressReport())
                watched.since = nil
            }
            let action: ChildWatchdog.Action? = watched.pid.flatMap {
                watchdog.look(at: $0, now: now)
            }
            ProgressReport.setStall(watchdog.stall, of: "containerd")
            switch action {
            case .record(let lines)?: for line in lines { log.warning(line) }
            case .replace?:
                warn("ContainerRuntimeStalled", "containerd was stalled, and is replaced")
                await daemon.terminate(dumpsStacks: true)
            case nil: break
            }
        }
    }

    private func keepListing(_ answers: Locked<UInt64>) async {
        while await Pulse.deadlines.nextBeat(ofMilliseconds: Self.probeMilliseconds) {
            // containerd takes each container's lock before it filters, and the answer is empty.
            guard (try? await client.containers(labels: ["martlet.io/probe": "none"])) != nil
            else { continue }
            answers.withLock { $0 += 1 }
        }
    }
}
