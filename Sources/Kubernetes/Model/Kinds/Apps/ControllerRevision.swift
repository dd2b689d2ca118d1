import Documents
public import Objects
import Views

extension ResourceKind {
    public static let controllerRevision: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "ControllerRevision", plural: "controllerrevisions"
    ) { rules in
        rules.validate = { revision in
            if revision["data"].json.objectValue == nil {
                revision["data"].required("must be a JSON object")
            }
            revision.notNegative("revision")
        }
        rules.validateUpdate = { $0.immutable(["data"], $1.old) }
        rules.table = TablePrinter([
            Column<JSON>.name, .text("Controller", "The owner of the revision.", controller),
            .value("Revision", "Its position in the history.", at: "revision", absent: 0), .age,
        ])
    }
}

private func controller(_ revision: JSON) -> String {
    let owners: [OwnerReference] = revision.items(at: "metadata", "ownerReferences").map {
        OwnerReference($0)
    }
    guard let owner: OwnerReference = owners.first(where: \.isController) else { return "<none>" }
    let group: String = owner.apiVersion.split(separator: "/").dropLast().map { ".\($0)" }.joined()
    return "\(owner.kind.lowercased())\(group)/\(owner.name)"
}
