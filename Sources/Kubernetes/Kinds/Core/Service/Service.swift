import Documents
public import Objects

extension ResourceKind {
    public static let service: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Service", plural: "services", shortNames: ["svc"],
        categories: ["all"], subresources: [.status], storagePath: "services/specs"
    ) { rules in
        rules.createsOnUpdate = true
        rules.returnsDeletedObject = true
        rules.validateCreate = { new in Validation.run(new) { $0.checkService(new.json, old: nil) }
        }
        rules.validateUpdate = { new, update in
            Validation.run(new) { $0.checkService(new.json, old: update.old) }
        }
        rules.name = NameRules.dns1035Label
        rules.defaults = { $0.update("spec", Defaults.applyServiceSpec) }
        rules.prepareCreate = { new, _ in new["status"] = ["loadBalancer": [:]] }
        rules.prepareUpdate = { new, update in
            guard new.path("spec", "type") != "ExternalName" else { return }
            for key in ["clusterIP", "clusterIPs"] where (new.path("spec", key) ?? "") == "" {
                new.set(update.old.path("spec", key), at: "spec", key)
            }
        }
        rules.selectableFields = ["spec.clusterIP", "spec.type"]
        rules.table = .service
    }
}
