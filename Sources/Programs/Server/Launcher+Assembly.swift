package import Configuration
package import Launcher
import Supervisor

extension Launcher {
    /// A launcher that ends abandoned pods with the agents' container runtimes.
    package init(_ specification: HostSpecification) {
        self.init(
            specification,
            on: Machine { AbandonedPods(specification.directory).endBlocking { say($0.message) } })
    }
}
