import CMartlet
import Glibc

/// Runs `body` on a detached thread with this name.
package func startThread(_ name: String, _ body: @escaping @Sendable () -> Void) {
    _ = OSThread.start(name, .first, body)
}

/// The signals that end a process, as calls on a thread of their own.
package enum StopSignals {
    /// Calls `action` at each SIGINT, SIGTERM or SIGHUP.
    package static func whenRaised(_ action: @escaping @Sendable () -> Void) {
        let descriptor = martlet_signal_descriptor(false)
        precondition(descriptor >= 0, "no pipe for signals: \(errnoText(errno))")
        startThread("signals") {
            var byte: UInt8 = 0
            while true {
                let count = unsafe read(descriptor, &byte, 1)
                if count == 1 { action() }
                if count == 0 { return }
            }
        }
    }
}
