/// The Ingress and Service of a route. All empty for requests that reached none.
package struct RouteName: Sendable, Hashable {
    package var namespace: String = ""
    package var ingress: String = ""
    package var service: String = ""
    /// Or that of a Gateway API route, such as `httproute`. It labels the name.
    package var kind: String = "ingress"

    package init(
        namespace: String = "", ingress: String = "", service: String = "", kind: String = "ingress"
    ) {
        (self.namespace, self.ingress, self.service, self.kind) = (
            namespace, ingress, service, kind
        )
    }
}
