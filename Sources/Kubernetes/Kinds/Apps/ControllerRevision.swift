public import Objects

extension ResourceKind {
    public static let controllerRevision: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "ControllerRevision", plural: "controllerrevisions")
}
