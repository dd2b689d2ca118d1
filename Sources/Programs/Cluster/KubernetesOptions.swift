/// Settings of the Kubernetes components. `martlet up` passes them to every process it starts.
package struct KubernetesOptions: Sendable {
    /// A part of the cluster that `--disable` turns off.
    package enum Component: String, Sendable, CaseIterable {
        case scheduler, controllers, proxy, dns, ingress
        case localStorage = "local-storage"
    }

    package var disabled: Set<Component> = []

    package init() {}

    package func isEnabled(_ component: Component) -> Bool { !disabled.contains(component) }
}
