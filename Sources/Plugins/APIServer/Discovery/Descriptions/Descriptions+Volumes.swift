extension Descriptions {
    /// Claims, and the volume types that Martlet mounts.
    static let volumes: String = """
        Volume Named storage of a pod. Set exactly one source.
        .name What the containers' volumeMounts and volumeDevices call this volume.
        .emptyDir A scratch directory that lasts as long as the pod.
        .configMap The keys of a ConfigMap as files.
        .secret The keys of a Secret as files.
        .downwardAPI Facts about the pod, such as its labels, as files.
        .hostPath A file or directory of the node.
        .persistentVolumeClaim Storage that outlives the pod.
        .ephemeral Storage from a claim that is created and deleted with the pod.
        .projected Several sources combined in one directory.
        .nfs An NFS export, for which the node needs root and mount.nfs.
        .csi Storage that a CSI driver provides for this pod, without a claim.
        .image The files of an image, read-only, for which the node needs containerd or CRI-O.
        HostPathVolumeSource
        .path Where the file or directory lies on the node.
        .type What must be there, if set: Directory, File, Socket, CharDevice or BlockDevice, or \
        DirectoryOrCreate or FileOrCreate to make it if missing.
        EmptyDirVolumeSource
        .medium Empty for the node's disk or Memory for a tmpfs; Martlet supports no huge pages.
        .sizeLimit The pod is evicted if the volume grows beyond this; the process runtime ignores \
        this with a warning.
        SecretVolumeSource
        .secretName The Secret to read, in the pod's namespace.
        SecretVolumeSource,ConfigMapVolumeSource,SecretProjection,ConfigMapProjection
        .items The keys to show and their paths, by default every key under its own name.
        .optional If true, the pod starts even if the object or a listed key is missing.
        SecretVolumeSource,ConfigMapVolumeSource,DownwardAPIVolumeSource,ProjectedVolumeSource
        .defaultMode The permissions of files without their own mode, by default 0644, which is \
        420 in JSON.
        KeyToPath
        .key The entry whose value fills the file.
        KeyToPath,DownwardAPIVolumeFile,ServiceAccountTokenProjection
        .path Where the file goes, relative to the volume and without leaving it.
        KeyToPath,DownwardAPIVolumeFile
        .mode The permissions of this file, up to 0777, in place of defaultMode.
        DownwardAPIVolumeSource,DownwardAPIProjection
        .items The files to write, each with one fact about the pod.
        ProjectedVolumeSource
        .sources What fills the directory, with one source in each entry.
        VolumeProjection
        .secret Adds the keys of a Secret as files.
        .configMap Adds the keys of a ConfigMap as files.
        .downwardAPI Adds facts about the pod as files.
        .serviceAccountToken Adds a token that is bound to the pod, and that the node renews.
        ServiceAccountTokenProjection
        .audience Who is meant to accept the token, by default the API server.
        .expirationSeconds The lifetime to ask for, at least 600 and by default 3600.
        NFSVolumeSource
        .server The machine that exports the directory, by name or address.
        .path The exported directory, as an absolute path.
        NFSVolumeSource,PersistentVolumeClaimVolumeSource,CSIVolumeSource
        .readOnly If true, the volume is mounted without write access.
        PersistentVolumeClaimVolumeSource
        .claimName A claim in the pod's namespace, whose volume must be csi, nfs, local or hostPath.
        CSIVolumeSource
        .driver The driver to call, which must be registered on the node.
        .fsType The file system to ask the driver for, such as ext4.
        .volumeAttributes Settings that are handed to the driver, which defines their meaning.
        .nodePublishSecretRef A Secret whose data the driver gets when it mounts the volume.
        EphemeralVolumeSource
        .volumeClaimTemplate The claim to create, which gets the name POD-VOLUME.
        PersistentVolumeClaimTemplate
        .metadata The labels and annotations that the claim gets.
        .spec The storage that the claim asks for.
        ImageVolumeSource
        .reference The image to mount, written like a container's.
        .pullPolicy When to ask the registry: Always (default for the tag latest), IfNotPresent \
        (default otherwise) or Never.
        PersistentVolumeClaim A request for storage that pods can mount.
        PersistentVolumeClaimSpec The storage that a claim needs.
        .accessModes Who can mount the volume at once: ReadWriteOnce (a node), ReadWriteOncePod (a \
        pod), or ReadOnlyMany or ReadWriteMany, which local-path does not provide.
        .resources The size, as requests.storage.
        .storageClassName The class that provides the volume: omit it for the default class, or \
        leave it empty for none.
        .selector Binds only to a volume with these labels; local-path provisions no such claim.
        .volumeName The PersistentVolume that the claim is bound to, which you may set to ask for \
        that one.
        .volumeMode Filesystem (default), or Block for a raw device, which local-path does not \
        provide.
        .dataSource A snapshot or claim that a CSI driver copies into the new volume; local-path \
        provisions no such claim.
        .dataSourceRef The newer spelling of dataSource, which the server keeps equal to it; \
        local-path provisions no such claim.
        .volumeAttributesClassName The VolumeAttributesClass whose settings a CSI driver applies; \
        local-path provisions no such claim.
        VolumeResourceRequirements
        .requests The least size, under the key storage, which a local-path volume can outgrow.
        .limits Stored for external provisioners; Martlet does not hold a volume to it.
        PersistentVolumeClaimStatus
        .phase Pending without a volume, Bound with one, or Lost if it has gone.
        .accessModes The ways in which the bound volume can be mounted.
        .capacity The size of the bound volume, which may exceed the request.
        .conditions The progress of an expansion or another change to the volume.
        .allocatedResources The size that a CSI driver's resizer has set out to reach.
        .allocatedResourceStatuses The step that an expansion has reached, such as \
        NodeResizePending.
        .currentVolumeAttributesClassName The VolumeAttributesClass whose settings the volume has \
        now.
        .modifyVolumeStatus An unfinished change of attributes class, as a CSI driver's resizer \
        reports it.
        PersistentVolumeClaimCondition
        .type What is reported, such as Resizing, FileSystemResizePending or NodeResizeError.
        .lastProbeTime When the condition's writer last checked it, if it records that.
        ModifyVolumeStatus
        .targetVolumeAttributesClassName The class that the volume is changing to.
        .status How far the change is: Pending, InProgress, or Infeasible if the driver refused it.
        """
}
