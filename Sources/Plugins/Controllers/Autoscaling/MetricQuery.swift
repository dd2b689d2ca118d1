import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Where the values of one of an autoscaler's metrics come from.
package enum MetricQuery: Hashable, Sendable {
    /// The `PodMetricsList` of the pods that match a selector.
    case usage(selector: String)
    /// A list of values, by its path and query in the custom or the external metrics API.
    case custom(String)
    case external(String)

    private static let customGroup: String = "custom.metrics.k8s.io"
    private static let externalGroup: String = "external.metrics.k8s.io"

    /// `selector` matches the pods of the autoscaler's target.
    init(
        _ metric: AutoscalingV2.MetricSpec, namespace: String, selector: LabelSelector,
        view: ClusterView
    ) throws(MetricError) {
        switch metric.type {
        case "Pods":
            let base: String = try Self.base(Self.customGroup, namespace, view)
            let pods: String = PercentCoding.encode(selector.description)
            let series: String = try Self.series(metric.pods.metric, as: "metricLabelSelector")
            self = .custom("\(base)/pods/*/\(series)&labelSelector=\(pods)")
        case "Object":
            let base: String = try Self.base(Self.customGroup, namespace, view)
            let object: String = try Self.path(of: metric.object.describedObject)
            let series: String = try Self.series(metric.object.metric, as: "metricLabelSelector")
            self = .custom("\(base)/\(object)/\(series)")
        case "External":
            let base: String = try Self.base(Self.externalGroup, namespace, view)
            let series: String = try Self.series(metric.external.metric, as: "labelSelector")
            self = .external("\(base)/\(series)")
        default: self = .usage(selector: selector.description)
        }
    }

    /// Queries of one API share its limit on concurrent requests.
    var api: String {
        switch self {
        case .usage: "metrics.k8s.io"
        case .custom: Self.customGroup
        case .external: Self.externalGroup
        }
    }

    private static func base(_ group: String, _ namespace: String, _ view: ClusterView)
        throws(MetricError) -> String
    {
        let versions: [String] = group == customGroup ? ["v1beta2", "v1beta1"] : ["v1beta1"]
        let services: [Object] = versions.compactMap {
            view.object(.apiService, "", "\($0).\(group)")
        }
        let available: Object? = services.first { $0.status.conditionIsTrue("Available") }
        guard let service: Object = available ?? services.first else {
            throw MetricError("no APIService serves \(group); install a metrics adapter")
        }
        return "/apis/\(group)/\(service.name.prefix { $0 != "." })/namespaces/\(namespace)"
    }

    private static func path(of object: AutoscalingV2.CrossVersionObjectReference)
        throws(MetricError) -> String
    {
        // Whatever its name, a Namespace is the autoscaler's own.
        if object.group.isEmpty, object.kind == "Namespace" { return "metrics" }
        guard let kind: ResourceKind = object.servedKind else {
            throw MetricError("\(object.kind) of \"\(object.apiVersion)\" is not a known kind")
        }
        return "\(kind.qualifiedPlural)/\(try segment(object.name))"
    }

    private static func series(_ metric: AutoscalingV2.MetricIdentifier, as parameter: String)
        throws(MetricError) -> String
    {
        guard let selector = try? LabelSelector(object: metric.selector.ifPresent?.json ?? [:])
        else { throw MetricError("the selector of metric \(metric.name) is invalid") }
        let labels: String = PercentCoding.encode(selector.description)
        return "\(try segment(metric.name))?\(parameter)=\(labels)"
    }

    /// The request is privileged, so no name may lead out of the autoscaler's namespace.
    private static func segment(_ name: String) throws(MetricError) -> String {
        guard !["", ".", ".."].contains(name), !name.utf8.contains(UInt8(ascii: "/")) else {
            throw MetricError("\"\(name)\" is not a valid name")
        }
        return PercentCoding.encode(name)
    }
}

extension AutoscalingV2.CrossVersionObjectReference {
    var group: String { apiVersion.split(separator: "/").dropLast().joined() }

    /// Any served version will do, because they are the same objects.
    var servedKind: ResourceKind? { Kinds.served.first { $0.kind == kind && $0.group == group } }
}
