import Documents
public import Objects

extension ResourceKind {
    public static let subjectAccessReview: ResourceKind = ResourceKind(
        group: "authorization.k8s.io", version: "v1", kind: "SubjectAccessReview",
        plural: "subjectaccessreviews", isNamespaced: false, verbs: ["create"], storage: .computed
    ) { rules in
        rules.validate = { $0["spec"].checkAccessReview(needsSubject: true) }
    }
}

extension ValidatedField {
    func checkAccessReview(needsSubject: Bool) {
        let resource: Field = self["resourceAttributes"]
        let other: Field = self["nonResourceAttributes"]
        if resource.exists == other.exists {
            (other.present ?? resource).invalid(
                "set either resourceAttributes or nonResourceAttributes")
        }
        if needsSubject, self["user"].isEmpty, self["groups"].isEmpty {
            self["user"].orEmpty.invalid("needs a user or a group")
        }
        for selector in resource.members(["fieldSelector", "labelSelector"]) {
            if selector["rawSelector"].isEmpty {
                selector["requirements"].require()
            } else if !selector["requirements"].isEmpty {
                selector["rawSelector"].invalid("cannot be combined with requirements")
            }
        }
    }
}
