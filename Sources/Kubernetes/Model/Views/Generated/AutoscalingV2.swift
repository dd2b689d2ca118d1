// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum AutoscalingV2 {
    public struct ContainerResourceMetricSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var target: AutoscalingV2.MetricTarget {
            get { json.value("target") }
            set { json.setValue("target", newValue) }
        }
        public var container: String {
            get { json.value("container") }
            set { json.setRequired("container", newValue) }
        }
    }
    public struct ContainerResourceMetricStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var current: AutoscalingV2.MetricValueStatus {
            get { json.value("current") }
            set { json.setValue("current", newValue) }
        }
        public var container: String {
            get { json.value("container") }
            set { json.setRequired("container", newValue) }
        }
    }
    public struct CrossVersionObjectReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setValue("apiVersion", newValue) }
        }
    }
    public struct ExternalMetricSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metric: AutoscalingV2.MetricIdentifier {
            get { json.value("metric") }
            set { json.setValue("metric", newValue) }
        }
        public var target: AutoscalingV2.MetricTarget {
            get { json.value("target") }
            set { json.setValue("target", newValue) }
        }
    }
    public struct ExternalMetricStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metric: AutoscalingV2.MetricIdentifier {
            get { json.value("metric") }
            set { json.setValue("metric", newValue) }
        }
        public var current: AutoscalingV2.MetricValueStatus {
            get { json.value("current") }
            set { json.setValue("current", newValue) }
        }
    }
    public struct HPAScalingPolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var value: Int64 {
            get { json.value("value") }
            set { json.setRequired("value", newValue) }
        }
        public var periodSeconds: Int64 {
            get { json.value("periodSeconds") }
            set { json.setRequired("periodSeconds", newValue) }
        }
    }
    public struct HPAScalingRules: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var stabilizationWindowSeconds: Int64? {
            get { json.optional("stabilizationWindowSeconds") }
            set { json.setOptional("stabilizationWindowSeconds", newValue) }
        }
        public var selectPolicy: String? {
            get { json.optional("selectPolicy") }
            set { json.setOptional("selectPolicy", newValue) }
        }
        public var policies: [AutoscalingV2.HPAScalingPolicy] {
            get { json.list("policies") }
            set { json.setList("policies", newValue) }
        }
        public var tolerance: JSON? {
            get { json.optional("tolerance") }
            set { json.setOptional("tolerance", newValue) }
        }
    }
    public struct HorizontalPodAutoscaler: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AutoscalingV2.HorizontalPodAutoscalerSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AutoscalingV2.HorizontalPodAutoscalerStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct HorizontalPodAutoscalerBehavior: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var scaleUp: AutoscalingV2.HPAScalingRules {
            get { json.value("scaleUp") }
            set { json.setValue("scaleUp", newValue) }
        }
        public var scaleDown: AutoscalingV2.HPAScalingRules {
            get { json.value("scaleDown") }
            set { json.setValue("scaleDown", newValue) }
        }
    }
    public struct HorizontalPodAutoscalerCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setRequired("status", newValue) }
        }
        public var lastTransitionTime: WallTime? {
            get { json.time("lastTransitionTime") }
            set { json.setTime("lastTransitionTime", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
    }
    public struct HorizontalPodAutoscalerSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var scaleTargetRef: AutoscalingV2.CrossVersionObjectReference {
            get { json.value("scaleTargetRef") }
            set { json.setValue("scaleTargetRef", newValue) }
        }
        public var minReplicas: Int64? {
            get { json.optional("minReplicas") }
            set { json.setOptional("minReplicas", newValue) }
        }
        public var maxReplicas: Int64 {
            get { json.value("maxReplicas") }
            set { json.setRequired("maxReplicas", newValue) }
        }
        public var metrics: [AutoscalingV2.MetricSpec] {
            get { json.list("metrics") }
            set { json.setList("metrics", newValue) }
        }
        public var behavior: AutoscalingV2.HorizontalPodAutoscalerBehavior {
            get { json.value("behavior") }
            set { json.setValue("behavior", newValue) }
        }
    }
    public struct HorizontalPodAutoscalerStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var observedGeneration: Int64? {
            get { json.optional("observedGeneration") }
            set { json.setOptional("observedGeneration", newValue) }
        }
        public var lastScaleTime: WallTime? {
            get { json.time("lastScaleTime") }
            set { json.setTime("lastScaleTime", newValue) }
        }
        public var currentReplicas: Int64 {
            get { json.value("currentReplicas") }
            set { json.setValue("currentReplicas", newValue) }
        }
        public var desiredReplicas: Int64 {
            get { json.value("desiredReplicas") }
            set { json.setRequired("desiredReplicas", newValue) }
        }
        public var currentMetrics: [AutoscalingV2.MetricStatus] {
            get { json.list("currentMetrics") }
            set { json.setList("currentMetrics", newValue) }
        }
        public var conditions: [AutoscalingV2.HorizontalPodAutoscalerCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct MetricIdentifier: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
    }
    public struct MetricSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var object: AutoscalingV2.ObjectMetricSource {
            get { json.value("object") }
            set { json.setValue("object", newValue) }
        }
        public var pods: AutoscalingV2.PodsMetricSource {
            get { json.value("pods") }
            set { json.setValue("pods", newValue) }
        }
        public var resource: AutoscalingV2.ResourceMetricSource {
            get { json.value("resource") }
            set { json.setValue("resource", newValue) }
        }
        public var containerResource: AutoscalingV2.ContainerResourceMetricSource {
            get { json.value("containerResource") }
            set { json.setValue("containerResource", newValue) }
        }
        public var external: AutoscalingV2.ExternalMetricSource {
            get { json.value("external") }
            set { json.setValue("external", newValue) }
        }
    }
    public struct MetricStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var object: AutoscalingV2.ObjectMetricStatus {
            get { json.value("object") }
            set { json.setValue("object", newValue) }
        }
        public var pods: AutoscalingV2.PodsMetricStatus {
            get { json.value("pods") }
            set { json.setValue("pods", newValue) }
        }
        public var resource: AutoscalingV2.ResourceMetricStatus {
            get { json.value("resource") }
            set { json.setValue("resource", newValue) }
        }
        public var containerResource: AutoscalingV2.ContainerResourceMetricStatus {
            get { json.value("containerResource") }
            set { json.setValue("containerResource", newValue) }
        }
        public var external: AutoscalingV2.ExternalMetricStatus {
            get { json.value("external") }
            set { json.setValue("external", newValue) }
        }
    }
    public struct MetricTarget: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var value: JSON? {
            get { json.optional("value") }
            set { json.setOptional("value", newValue) }
        }
        public var averageValue: JSON? {
            get { json.optional("averageValue") }
            set { json.setOptional("averageValue", newValue) }
        }
        public var averageUtilization: Int64? {
            get { json.optional("averageUtilization") }
            set { json.setOptional("averageUtilization", newValue) }
        }
    }
    public struct MetricValueStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var value: JSON? {
            get { json.optional("value") }
            set { json.setOptional("value", newValue) }
        }
        public var averageValue: JSON? {
            get { json.optional("averageValue") }
            set { json.setOptional("averageValue", newValue) }
        }
        public var averageUtilization: Int64? {
            get { json.optional("averageUtilization") }
            set { json.setOptional("averageUtilization", newValue) }
        }
    }
    public struct ObjectMetricSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var describedObject: AutoscalingV2.CrossVersionObjectReference {
            get { json.value("describedObject") }
            set { json.setValue("describedObject", newValue) }
        }
        public var target: AutoscalingV2.MetricTarget {
            get { json.value("target") }
            set { json.setValue("target", newValue) }
        }
        public var metric: AutoscalingV2.MetricIdentifier {
            get { json.value("metric") }
            set { json.setValue("metric", newValue) }
        }
    }
    public struct ObjectMetricStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metric: AutoscalingV2.MetricIdentifier {
            get { json.value("metric") }
            set { json.setValue("metric", newValue) }
        }
        public var current: AutoscalingV2.MetricValueStatus {
            get { json.value("current") }
            set { json.setValue("current", newValue) }
        }
        public var describedObject: AutoscalingV2.CrossVersionObjectReference {
            get { json.value("describedObject") }
            set { json.setValue("describedObject", newValue) }
        }
    }
    public struct PodsMetricSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metric: AutoscalingV2.MetricIdentifier {
            get { json.value("metric") }
            set { json.setValue("metric", newValue) }
        }
        public var target: AutoscalingV2.MetricTarget {
            get { json.value("target") }
            set { json.setValue("target", newValue) }
        }
    }
    public struct PodsMetricStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metric: AutoscalingV2.MetricIdentifier {
            get { json.value("metric") }
            set { json.setValue("metric", newValue) }
        }
        public var current: AutoscalingV2.MetricValueStatus {
            get { json.value("current") }
            set { json.setValue("current", newValue) }
        }
    }
    public struct ResourceMetricSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var target: AutoscalingV2.MetricTarget {
            get { json.value("target") }
            set { json.setValue("target", newValue) }
        }
    }
    public struct ResourceMetricStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var current: AutoscalingV2.MetricValueStatus {
            get { json.value("current") }
            set { json.setValue("current", newValue) }
        }
    }
}
