public import Pipeline

extension AdmissionChain {
    /// The plugins that apply to every writer.
    public static var standard: AdmissionChain {
        var chain = AdmissionChain()
        chain.mutators = [
            NamespaceLifecycle(), LimitRanger(), ServiceAccountAdmission(), PodPriority(),
            DefaultTolerations(), RuntimeClassAdmission(), DefaultClasses(), StorageProtection(),
            PodTopologyLabels(), PodConfinement(), PodStatusRules(), CopyNamespaces(),
        ]
        chain.validators = [
            PodStatusRules(), NodeRestriction(), LimitRanger(), SecretReferences(), PodSecurity(),
            SingleDefaultPriority(), SystemPriorityProtection(), ClaimResize(), PodResize(),
            DeviceAdminAccess(),
        ]
        return chain
    }
}
