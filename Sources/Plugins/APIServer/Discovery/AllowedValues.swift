import Documents
import Objects

/// The values that Kubernetes 1.36 lists as `enum` for built-in fields, for editors and validators.
package enum AllowedValues {
    /// By the message's name and the field's, joined with a dot.
    package static let byField: [String: [String]] = {
        var result: [String: [String]] = [:]
        var fields: [String] = []
        var hasValues: Bool = false
        for line in table.split(separator: "\n") {
            let isValues: Bool = line.hasPrefix(" ")
            if isValues {
                let values: [String] = line.split(separator: " ").map {
                    $0 == "''" ? "" : String($0.map { $0 == "~" ? " " : $0 })
                }
                for field in fields { result[field, default: []] += values }
            } else {
                fields = (hasValues ? [] : fields) + [String(line)]
            }
            hasValues = isValues
        }
        return result
    }()

    /// Nil for a field that takes any text. For a list, these are the values of its items.
    static func of(_ field: SchemaField, in message: SchemaMessage) -> JSON? {
        guard field.type == .string else { return nil }
        return byField["\(message.name).\(field.name)"].map { .array($0.map(JSON.string)) }
    }

    /// Fields, and indented below them the values that they share. `''` is the empty text, and
    /// `~` a space.
    private static let table: String = """
        api.admissionregistration.v1.MatchResources.matchPolicy
        api.admissionregistration.v1.MutatingWebhook.matchPolicy
        api.admissionregistration.v1.ValidatingWebhook.matchPolicy
          Equivalent Exact
        api.admissionregistration.v1.MutatingAdmissionPolicySpec.failurePolicy
        api.admissionregistration.v1.MutatingWebhook.failurePolicy
        api.admissionregistration.v1.ValidatingAdmissionPolicySpec.failurePolicy
        api.admissionregistration.v1.ValidatingWebhook.failurePolicy
          Fail Ignore
        api.admissionregistration.v1.MutatingAdmissionPolicySpec.reinvocationPolicy
        api.admissionregistration.v1.MutatingWebhook.reinvocationPolicy
          IfNeeded Never
        api.admissionregistration.v1.MutatingWebhook.sideEffects
        api.admissionregistration.v1.ValidatingWebhook.sideEffects
          None NoneOnDryRun Some Unknown
        api.admissionregistration.v1.Mutation.patchType
          ApplyConfiguration JSONPatch
        api.admissionregistration.v1.NamedRuleWithOperations.scope
        api.admissionregistration.v1.RuleWithOperations.scope
          * Cluster Namespaced
        api.admissionregistration.v1.NamedRuleWithOperations.operations
        api.admissionregistration.v1.RuleWithOperations.operations
          * CONNECT CREATE DELETE UPDATE
        api.admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec.validationActions
          Audit Deny Warn
        api.apps.v1.DaemonSetUpdateStrategy.type
        api.apps.v1.StatefulSetUpdateStrategy.type
          OnDelete RollingUpdate
        api.apps.v1.DeploymentStrategy.type
          Recreate RollingUpdate
        api.apps.v1.StatefulSetSpec.podManagementPolicy
          OrderedReady Parallel
        api.batch.v1.CronJobSpec.concurrencyPolicy
          Allow Forbid Replace
        api.batch.v1.JobSpec.completionMode
          Indexed NonIndexed
        api.batch.v1.JobSpec.podReplacementPolicy
          Failed TerminatingOrFailed
        api.batch.v1.PodFailurePolicyOnExitCodesRequirement.operator
          In NotIn
        api.batch.v1.PodFailurePolicyRule.action
          Count FailIndex FailJob Ignore
        api.certificates.v1.CertificateSigningRequestSpec.usages
          any cert~sign client~auth code~signing content~commitment crl~sign data~encipherment
          decipher~only digital~signature email~protection encipher~only ipsec~end~system
          ipsec~tunnel ipsec~user key~agreement key~encipherment microsoft~sgc netscape~sgc
          ocsp~signing s/mime server~auth signing timestamping
        api.core.v1.AppArmorProfile.type
        api.core.v1.SeccompProfile.type
          Localhost RuntimeDefault Unconfined
        api.core.v1.AzureDiskVolumeSource.cachingMode
          None ReadOnly ReadWrite
        api.core.v1.AzureDiskVolumeSource.kind
          Dedicated Managed Shared
        api.core.v1.Container.imagePullPolicy
        api.core.v1.EphemeralContainer.imagePullPolicy
        api.core.v1.ImageVolumeSource.pullPolicy
          Always IfNotPresent Never
        api.core.v1.Container.terminationMessagePolicy
        api.core.v1.EphemeralContainer.terminationMessagePolicy
          FallbackToLogsOnError File
        api.core.v1.ContainerPort.protocol
        api.core.v1.EndpointPort.protocol
        api.core.v1.PortStatus.protocol
        api.core.v1.ServicePort.protocol
        api.discovery.v1.EndpointPort.protocol
        api.networking.v1.IngressPortStatus.protocol
        api.networking.v1.NetworkPolicyPort.protocol
          SCTP TCP UDP
        api.core.v1.HTTPGetAction.scheme
          HTTP HTTPS
        api.core.v1.HostPathVolumeSource.type
          '' BlockDevice CharDevice Directory DirectoryOrCreate File FileOrCreate Socket
        api.core.v1.ModifyVolumeStatus.status
          InProgress Infeasible Pending
        api.core.v1.NamespaceStatus.phase
          Active Terminating
        api.core.v1.NodeSelectorRequirement.operator
          DoesNotExist Exists Gt In Lt NotIn
        api.core.v1.NodeStatus.phase
          Pending Running Terminated
        api.core.v1.PersistentVolumeClaimSpec.accessModes
        api.core.v1.PersistentVolumeClaimStatus.accessModes
        api.core.v1.PersistentVolumeSpec.accessModes
          ReadOnlyMany ReadWriteMany ReadWriteOnce ReadWriteOncePod
        api.core.v1.PersistentVolumeClaimSpec.volumeMode
        api.core.v1.PersistentVolumeSpec.volumeMode
          Block Filesystem
        api.core.v1.PersistentVolumeClaimStatus.phase
          Bound Lost Pending
        api.core.v1.PersistentVolumeSpec.persistentVolumeReclaimPolicy
        api.storage.v1.StorageClass.reclaimPolicy
          Delete Recycle Retain
        api.core.v1.PersistentVolumeStatus.phase
          Available Bound Failed Pending Released
        api.core.v1.PodSecurityContext.fsGroupChangePolicy
          Always OnRootMismatch
        api.core.v1.PodSecurityContext.supplementalGroupsPolicy
          Merge Strict
        api.core.v1.PodSpec.dnsPolicy
          ClusterFirst ClusterFirstWithHostNet Default None
        api.core.v1.PodSpec.preemptionPolicy
        api.scheduling.v1.PriorityClass.preemptionPolicy
          Never PreemptLowerPriority
        api.core.v1.PodSpec.restartPolicy
          Always Never OnFailure
        api.core.v1.PodStatus.phase
          Failed Pending Running Succeeded Unknown
        api.core.v1.PodStatus.qosClass
          BestEffort Burstable Guaranteed
        api.core.v1.ResourceQuotaSpec.scopes
        api.core.v1.ScopedResourceSelectorRequirement.scopeName
          BestEffort CrossNamespacePodAffinity NotBestEffort NotTerminating PriorityClass
          Terminating VolumeAttributesClass
        api.core.v1.ScopedResourceSelectorRequirement.operator
          DoesNotExist Exists In NotIn
        api.core.v1.SecurityContext.procMount
          Default Unmasked
        api.core.v1.ServiceSpec.externalTrafficPolicy
        api.core.v1.ServiceSpec.internalTrafficPolicy
          Cluster Local
        api.core.v1.ServiceSpec.ipFamilies
          '' IPv4 IPv6
        api.core.v1.ServiceSpec.ipFamilyPolicy
          PreferDualStack RequireDualStack SingleStack
        api.core.v1.ServiceSpec.sessionAffinity
          ClientIP None
        api.core.v1.ServiceSpec.type
          ClusterIP ExternalName LoadBalancer NodePort
        api.core.v1.Taint.effect
        api.core.v1.Toleration.effect
          NoExecute NoSchedule PreferNoSchedule
        api.core.v1.Toleration.operator
          Equal Exists Gt Lt
        api.core.v1.TopologySpreadConstraint.nodeAffinityPolicy
        api.core.v1.TopologySpreadConstraint.nodeTaintsPolicy
          Honor Ignore
        api.core.v1.TopologySpreadConstraint.whenUnsatisfiable
          DoNotSchedule ScheduleAnyway
        api.core.v1.VolumeMount.mountPropagation
          Bidirectional HostToContainer None
        api.discovery.v1.EndpointSlice.addressType
          FQDN IPv4 IPv6
        api.networking.v1.HTTPIngressPath.pathType
          Exact ImplementationSpecific Prefix
        api.networking.v1.NetworkPolicySpec.policyTypes
          Egress Ingress
        api.policy.v1.PodDisruptionBudgetSpec.unhealthyPodEvictionPolicy
          AlwaysAllow IfHealthyBudget
        api.resource.v1.DeviceAllocationConfiguration.source
          FromClaim FromClass
        api.resource.v1.DeviceSubRequest.allocationMode
        api.resource.v1.ExactDeviceRequest.allocationMode
          All ExactCount
        api.resource.v1.DeviceTaint.effect
        api.resource.v1.DeviceToleration.effect
          NoExecute NoSchedule None
        api.resource.v1.DeviceToleration.operator
          Equal Exists
        api.storage.v1.StorageClass.volumeBindingMode
          Immediate WaitForFirstConsumer
        apiextensions_apiserver.pkg.apis.apiextensions.v1.ValidationRule.reason
          FieldValueDuplicate FieldValueForbidden FieldValueInvalid FieldValueRequired
        """
}
