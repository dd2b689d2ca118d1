public import Basics
import Documents
public import Objects
public import Store

/// The kinds that this process knows: the built-in ones and those registered at run time.
public enum Kinds {
    /// In the order of discovery. A group's preferred version comes first.
    public static let builtIn: [ResourceKind] = [
        .namespace, .node, .pod, .configMap, .secret, .service, .serviceAccount, .event, .endpoints,
        .limitRange, .persistentVolume, .persistentVolumeClaim, .podTemplate,
        .replicationController, .resourceQuota, .binding, .componentStatus,
        .apiService,
        .deployment, .replicaSet, .statefulSet, .daemonSet, .controllerRevision,
        .eventV1Events,
        .tokenReview, .selfSubjectReview,
        .subjectAccessReview, .selfSubjectAccessReview, .localSubjectAccessReview,
        .selfSubjectRulesReview,
        .horizontalPodAutoscaler, .horizontalPodAutoscalerV1,
        .job, .cronJob,
        .certificateSigningRequest,
        .ingress, .ingressClass, .networkPolicy, .ipAddress, .serviceCIDR,
        .podDisruptionBudget,
        .role, .clusterRole, .roleBinding, .clusterRoleBinding,
        .storageClass, .csiDriver, .csiNode, .csiStorageCapacity, .volumeAttachment,
        .volumeAttributesClass,
        .mutatingAdmissionPolicy, .mutatingAdmissionPolicyBinding, .mutatingWebhookConfiguration,
        .validatingAdmissionPolicy, .validatingAdmissionPolicyBinding,
        .validatingWebhookConfiguration,
        .customResourceDefinition,
        .priorityClass,
        .lease,
        .runtimeClass,
        .endpointSlice,
        .deviceClass, .resourceClaim, .resourceClaimTemplate, .resourceSlice,
        .flowSchema, .priorityLevelConfiguration,
    ]

    public static let registry: KindRegistry = KindRegistry(builtIn)

    /// The kinds in the store, one for each key prefix.
    public static var all: [ResourceKind] { registry.stored }
    /// Every kind that discovery lists, including reviews and converted versions.
    public static var served: [ResourceKind] { registry.served }

    public static func find(group: String, version: String, plural: String) -> ResourceKind? {
        registry.find(group: group, version: version, plural: plural)
    }

    public static func find(apiVersion: String, kind: String) -> ResourceKind? {
        registry.find(apiVersion: apiVersion, kind: kind)
    }

    fileprivate static func rules(named kind: String) -> KindRules {
        served.first { $0.kind == kind }?.rules ?? KindRules()
    }
}

extension ResourceKind {
    /// The object that a store key names; nil unless it is of a known kind.
    public static func parse(key: Bytes) -> (kind: ResourceKind, namespace: String, name: String)? {
        Kinds.registry.parse(key: key)
    }
}

extension Object {
    /// The kind of a cached custom resource may be of another version, or of an earlier revision of
    /// the definition. This one has the current rules for the object's own version.
    public var latestKind: ResourceKind {
        guard kind.custom != nil else { return kind }
        let apiVersion: String = json["apiVersion"]?.stringValue ?? ""
        return Kinds.registry.latest(kind, apiVersion: apiVersion)
            ?? Kinds.all.first { $0 == kind } ?? kind
    }

    /// Decodes what the store holds under a key of a known kind.
    public static func decode(_ keyValue: KeyValue) throws(ObjectError) -> Object {
        guard let place = ResourceKind.parse(key: keyValue.key) else {
            throw ObjectError(key: keyValue.key, reason: "the key names no object of a known kind")
        }
        return try decode(keyValue, as: place.kind)
    }
}

extension TablePrinter {
    /// The printer of the first kind with this name.
    public static func printer(for kind: String) -> TablePrinter {
        kind == "Status" ? .status : Kinds.rules(named: kind).table
    }
}

extension FieldSelector {
    /// Checks the selector for the first kind with this name.
    public func checked(for kind: String) throws(SelectorError) -> FieldSelector {
        try checked(against: Kinds.rules(named: kind).selectableFields)
    }
}
