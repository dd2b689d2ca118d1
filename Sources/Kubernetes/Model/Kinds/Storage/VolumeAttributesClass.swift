import Documents
public import Objects
import Views

extension ResourceKind {
    public static let volumeAttributesClass: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "VolumeAttributesClass",
        plural: "volumeattributesclasses", shortNames: ["vac"], isNamespaced: false
    ) { rules in
        rules.returnsDeletedObject = true
        rules.validate = { attributes in
            attributes["driverName"].require { NameRules.qualifiedName($0.lowercased()) }
            attributes["parameters"].require()
            attributes["parameters"].checkDriverParameters()
        }
        rules.validateUpdate = { $0.forbidChanges(["driverName", "parameters"], $1.old) }
        rules.table = TablePrinter([
            Column<JSON>.name, .value("DriverName", "The CSI driver.", at: "driverName"), .age,
        ])
    }
}
