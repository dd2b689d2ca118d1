import Basics

/// What a server has loaded since it started. Until then it would answer some requests wrongly.
final class StartupSteps: Sendable {
    enum Step: CaseIterable {
        /// The system namespaces, PriorityClasses and Services exist.
        case systemObjects
        /// The kinds of the established CustomResourceDefinitions are served.
        case definitions
        /// The cache is filled, and APIServices and priority levels are in force.
        case configuration

        var failure: String {
            switch self {
            case .systemObjects: "the system objects are not in place yet"
            case .definitions: "custom resource definitions are not loaded yet"
            case .configuration: "the API configuration is not loaded yet"
            }
        }

        /// The checks of kube-apiserver that stand for this step, which probes may name.
        var checkNames: [String] {
            switch self {
            case .systemObjects:
                Self.hooks(
                    "bootstrap-controller", "start-system-namespaces-controller",
                    "start-service-ip-repair-controllers",
                    "scheduling/bootstrap-system-priority-classes")
            case .definitions:
                Self.hooks(
                    "start-apiextensions-informers", "start-apiextensions-controllers",
                    "crd-informer-synced")
            case .configuration:
                Self.hooks(
                    "start-apiserver-admission-initializer", "generic-apiserver-start-informers",
                    "storage-readiness", "priority-and-fairness-config-consumer",
                    "start-cluster-authentication-info-controller",
                    "start-kube-aggregator-informers", "apiservice-registration-controller",
                    "apiservice-status-local-available-controller",
                    "apiservice-status-remote-available-controller",
                    "apiservice-openapi-controller", "kube-apiserver-autoregistration")
                    + ["autoregister-completion", "informer-sync"]
            }
        }

        private static func hooks(_ names: String...) -> [String] {
            names.map { "poststarthook/" + $0 }
        }
    }

    let started: MonotonicTime = .now()
    private let done: Locked<Set<Step>> = Locked([])

    func finish(_ step: Step) { done.withLock { _ = $0.insert(step) } }

    func isDone(_ step: Step) -> Bool { done.withLock { $0.contains(step) } }
}
