import Documents
public import Objects

extension ResourceKind {
    public static let resourceClaimTemplate: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "ResourceClaimTemplate",
        plural: "resourceclaimtemplates"
    ) { rules in
        rules.returnsDeletedObject = true
        rules.defaults = {
            $0.updatePresent("spec") { $0.updatePresent("spec", Defaults.applyDeviceClaim) }
        }
        rules.validate = { template in
            template["spec"]["metadata"].checkTemplateMetadata()
            template["spec"]["spec"].checkDeviceClaim()
        }
        rules.validateUpdate = { $0.immutable(["spec"], $1.old) }
        rules.table = .nameAndAge
    }
}
