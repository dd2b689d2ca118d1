import Host
// Both sides of a supervisor's link log, and wait to be stopped.
@_exported public import Processes

extension StopLatch {
    /// One that is raised by a signal to stop, or when the supervisor is gone.
    package static func atSignal(orEndOf link: SupervisorLink?) -> StopLatch {
        let stop = StopLatch()
        StopSignals.whenRaised { stop.raise() }
        link?.whenSupervisorEnds { stop.raise() }
        return stop
    }
}
