public import Objects

extension ResourceKind {
    public static let volumeAttachment: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "VolumeAttachment",
        plural: "volumeattachments", isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.returnsDeletedObject = true
    }
}
