import Documents
public import Objects

extension ResourceKind {
    public static let podTemplate: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "PodTemplate", plural: "podtemplates"
    ) { rules in
        rules.generationFields = [["template"]]
        rules.returnsDeletedObject = true
        rules.defaults = { $0.update("template", Defaults.applyPodTemplate) }
        rules.validate = { $0["template"].checkPodTemplate() }
        rules.warnAboutPodSpec(at: "template", "spec")
        rules.table = TablePrinter([
            .name, TableColumn("Containers", "Names of the containers."),
            TableColumn("Images", "Images of the containers."),
            TableColumn("Pod Labels", "Labels of the template."),
        ]) { object, _ in
            let containers: [JSON] = TablePrinter.containers(["spec": object])
            return [
                TablePrinter.name(object), containers[0], containers[1],
                TablePrinter.labels(object.path("template", "metadata", "labels")),
            ]
        }
    }
}
