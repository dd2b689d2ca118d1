import Documents
package import Objects
package import Views

extension CoreV1.PersistentVolumeClaim {
    /// The deprecated annotation takes precedence over the field.
    package var storageClassForAdmission: String? {
        metadata.annotations["volume.beta.kubernetes.io/storage-class"] ?? spec.storageClassName
    }

    package var requestedSize: Quantity { Quantity(spec.resources.requests["storage"]) ?? .zero }

    /// The VolumeAttributesClasses that the claim asks for, has, or is being changed to.
    var attributesClassNames: [String] {
        let names: [String?] = [
            spec.volumeAttributesClassName,
            status.currentVolumeAttributesClassName,
            status.modifyVolumeStatus.targetVolumeAttributesClassName,
        ]
        return names.compactMap { $0 }.filter { !$0.isEmpty }
    }
}
