package import Configuration
package import Launcher

extension Launcher {
    /// A launcher that ends abandoned pods with the agents' container runtimes.
    package init(
        _ specification: HostSpecification, report: @escaping @Sendable (HostEvent) -> Void
    ) {
        let machine = Machine {
            AbandonedPods(specification.directory).endBlocking { report(.notice($0)) }
        }
        self.init(specification, on: machine, report: report)
    }
}
