import Documents
public import Objects
import Views

extension ResourceKind {
    public static let componentStatus: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ComponentStatus", plural: "componentstatuses",
        shortNames: ["cs"], isNamespaced: false, verbs: ["get", "list"], storage: .computed
    ) { rules in
        rules.table = TablePrinter([
            Column<JSON>.name,
            .text("Status", "Health of the component.") {
                health($0)["status"] == "True" ? "Healthy" : "Unhealthy"
            },
            .text("Message", "Result of the health check.") { health($0).text(at: "message") },
            .text("Error", "Why the health check failed.") { health($0).text(at: "error") },
        ])
    }
}

private func health(_ component: JSON) -> JSON {
    component.items(at: "conditions").first { $0["type"] == "Healthy" } ?? [:]
}
