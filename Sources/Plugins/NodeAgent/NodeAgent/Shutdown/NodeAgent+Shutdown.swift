import AgentCore
import Basics
import Host
import Logging
import PodRuntime
import Resources

/// With a `shutdown-grace-period`, a shutdown of the host ends the pods within that time and has
/// them marked as failed. Call these functions while `run()` runs.
extension NodeAgent {
    /// How long systemd, which is busy during a shutdown, gets to say whether there is one.
    package static let systemdPatience: Duration = .seconds(30)

    /// The grace period, and a little more for the last statuses.
    private var shutdownLength: Duration { configuration.settings.shutdownGrace + .seconds(3) }

    /// Has logind delay a shutdown until the pods have stopped. Returns true if it is then called
    /// off: only a new agent runs pods again. Returns false if there is nothing to do, or when the
    /// task is cancelled.
    public func delayShutdown() async -> Bool {
        guard configuration.settings.shutdownGrace > .zero,
            (try? await onThread { Systemd.managesHost() }) == true
        else { return false }
        var told: String?
        var pause = Duration.seconds(1)
        while !Task.isCancelled, !isShutDown.value {
            do { try await stopPodsUnderLock() } catch {
                // logind gives no lock once a shutdown has begun.
                if (try? await Logind.isShuttingDown()) == true { await stopPodsForShutdown() }
                if Task.isCancelled || isShutDown.value { break }
                if told != "\(error)" { warnOfShutdown("cannot delay a shutdown: \(error)") }
                told = "\(error)"
                try? await Task.sleep(for: pause)
                pause = min(pause * 2, .seconds(60))
            }
        }
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            guard (try? await Logind.isShuttingDown()) == false,
                (try? await isSystemStopping()) == false
            else { continue }
            configuration.log.warning("the shutdown was called off; the agent starts again")
            return true
        }
        return false
    }

    /// For a service that is being stopped: ends the pods if the whole host is, and logind has not
    /// announced that or has not waited.
    public func stopPodsIfHostShutsDown() async {
        guard configuration.settings.shutdownGrace > .zero else { return }
        do {
            if !nodeState.value.isShuttingDown, try await !isSystemStopping() { return }
            await stopPodsForShutdown()
        } catch {
            configuration.log.warning(
                "cannot tell whether the host is shutting down, so the pods run on: \(error)")
        }
    }

    private func stopPodsUnderLock() async throws {
        let news = Watched(0)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            if try await !Logind.allowDelay(shutdownLength) {
                warnOfShutdown(
                    "logind does not wait for the whole shutdown-grace-period; find the last"
                        + " InhibitDelayMaxSec with `systemd-analyze cat-config"
                        + " systemd/logind.conf`, and remove it")
            }
            group.addTask { try await Logind.holdLock { news.update { $0 += 1 } } }
            group.addTask {
                while !Task.isCancelled {
                    let seen = news.value
                    if try await Logind.isShuttingDown() { return await self.stopPodsForShutdown() }
                    await news.wait { $0 != seen }
                }
            }
            try await group.next()
        }
    }

    private func isSystemStopping() async throws -> Bool {
        let result = try await HostProgram.run(
            "systemctl", ["is-system-running"], within: Self.systemdPatience)
        guard !result.output.isEmpty, !result.outputText.hasPrefix("unknown") else {
            throw HostError("systemctl does not know the state: \(result.errorText)")
        }
        return result.outputText.hasPrefix("stopping")
    }

    /// A second call waits for the first.
    private func stopPodsForShutdown() async {
        let settings = configuration.settings
        if !nodeState.update({ exchange(&$0.isShuttingDown, with: true) }) {
            configuration.log.info("the host is shutting down; stopping the pods")
            post(
                .hostShuttingDown(
                    grace: settings.shutdownGrace, critical: settings.criticalShutdownGrace))
        }
        let limit = UInt64(clamping: shutdownLength.wholeMilliseconds)
        await isShutDown.wait(milliseconds: limit) { $0 }
        guard !Task.isCancelled, !isShutDown.update({ exchange(&$0, with: true) }) else { return }
        configuration.log.warning(
            "the shutdown-grace-period is over, and not every pod has been reported as stopped")
    }

    private func warnOfShutdown(_ message: String) {
        configuration.log.warning(message)
        events.warnAboutNode("ShutdownNotDelayed", message)
    }
}
