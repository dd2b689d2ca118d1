public import Objects

extension ResourceKind {
    public static let horizontalPodAutoscaler: ResourceKind = ResourceKind(
        group: "autoscaling", version: "v2", kind: "HorizontalPodAutoscaler",
        plural: "horizontalpodautoscalers", shortNames: ["hpa"], categories: ["all"],
        subresources: [.status])
}
