import Basics
import Glibc
package import Host
import HostPlan

extension [NeededPort] {
    /// Throws for the first port that is taken, so that it is named now, and not in a child's log
    /// later. A process that was just killed keeps its ports for a moment, so this waits for that.
    package func requireFree(asking whyTaken: (Int, String) -> String? = whyPortIsTaken)
        throws(HostError)
    {
        let end = MonotonicTime.now().advanced(milliseconds: Limits.killedProcessMilliseconds)
        for port in self {
            while let reason: String = whyTaken(port.number, port.address) {
                guard MonotonicTime.now() < end else { throw port.refusal(reason) }
                usleep(20_000)
            }
        }
    }
}
