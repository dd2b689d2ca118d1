import Host
// Both sides of a supervisor's link log, and wait to be stopped.
@_exported public import Processes

extension StopLatch {
    /// One that is raised by a signal to stop, or when the supervisor is gone.
    ///
    /// - Parameter connect: takes the supervisor's orders about this process's connections.
    package static func atSignal(
        orEndOf link: SupervisorLink?,
        whenAskedToConnect connect: @escaping @Sendable (Connectivity) -> Void = { _ in }
    ) -> StopLatch {
        let stop = StopLatch()
        StopSignals.whenRaised { stop.raise() }
        link?.listen(whenAskedToDrain: {}, whenAskedToConnect: connect) { stop.raise() }
        return stop
    }
}
