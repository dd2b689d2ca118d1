import Host
import NIOCore
import Replica
import Stalls

/// The progress counters that belong to a process as a whole. Each call runs until it is cancelled.
enum ProcessProgress {
    /// Moves a counter for as long as the task pool and each of these event loops take new work.
    static func count(_ groups: [any EventLoopGroup]) async {
        let counter = ProgressCounter("its tasks and event loops")
        defer { counter.end() }
        let loops: [any EventLoop] = groups.flatMap { $0.makeIterator() }
        repeat {
            counter.begin()
            for loop in loops where !Task.isCancelled { try? await loop.submit {}.get() }
        } while await Pulse.deadlines.nextBeat(ofMilliseconds: 4_000)
    }

    /// Passes a replica's verdict on itself to the supervisor, which only reports it.
    static func relayStalls(of replica: Replica) async {
        await Pulse.deadlines.run(everyMilliseconds: ChildWatchdog.intervalMilliseconds) {
            ProgressReport.setStall(
                replica.reporter.stall.map { "the store is " + $0 }, of: "store")
        }
    }
}
