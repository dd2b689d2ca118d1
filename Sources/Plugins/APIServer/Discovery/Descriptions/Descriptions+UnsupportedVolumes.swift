extension Descriptions {
    /// The volume types that the API stores and Martlet's nodes do not mount.
    static let unsupportedVolumes: String = """
        Volume
        .awsElasticBlockStore Would mount an Amazon EBS volume, but Martlet does not support this \
        volume type.
        .azureDisk Would mount an Azure disk, but Martlet does not support this volume type.
        .azureFile Would mount an Azure file share, but Martlet does not support this volume type.
        .cephfs Would mount a Ceph file system, but Martlet does not support this volume type.
        .cinder Would mount an OpenStack volume, but Martlet does not support this volume type.
        .fc Would mount a Fibre Channel disk, but Martlet does not support this volume type.
        .flexVolume Would call a FlexVolume program, but Martlet does not support this volume type.
        .flocker Would mount a Flocker dataset, but Martlet does not support this volume type.
        .gcePersistentDisk Would mount a Google Compute Engine disk, but Martlet does not support \
        this volume type.
        .gitRepo Would clone a Git repository, but Martlet does not support this volume type.
        .glusterfs Would mount a Gluster volume, but Martlet does not support this volume type.
        .iscsi Would mount an iSCSI disk, but Martlet does not support this volume type.
        .photonPersistentDisk Would mount a Photon disk, but Martlet does not support this volume \
        type.
        .portworxVolume Would mount a Portworx volume, but Martlet does not support this volume \
        type.
        .quobyte Would mount a Quobyte volume, but Martlet does not support this volume type.
        .rbd Would mount a Ceph block device, but Martlet does not support this volume type.
        .scaleIO Would mount a ScaleIO volume, but Martlet does not support this volume type.
        .storageos Would mount a StorageOS volume, but Martlet does not support this volume type.
        .vsphereVolume Would mount a vSphere disk, but Martlet does not support this volume type.
        AWSElasticBlockStoreVolumeSource,AzureDiskVolumeSource,CinderVolumeSource,FCVolumeSource,\
        FlexVolumeSource,GCEPersistentDiskVolumeSource,ISCSIVolumeSource,\
        PhotonPersistentDiskVolumeSource,PortworxVolumeSource,RBDVolumeSource,ScaleIOVolumeSource,\
        StorageOSVolumeSource,VsphereVirtualDiskVolumeSource
        .fsType Would name the file system, but Martlet does not support this volume type.
        AWSElasticBlockStoreVolumeSource,AzureDiskVolumeSource,AzureFileVolumeSource,\
        CephFSVolumeSource,CinderVolumeSource,FCVolumeSource,FlexVolumeSource,\
        GCEPersistentDiskVolumeSource,GlusterfsVolumeSource,ISCSIVolumeSource,PortworxVolumeSource,\
        QuobyteVolumeSource,RBDVolumeSource,ScaleIOVolumeSource,StorageOSVolumeSource
        .readOnly Would forbid writes, but Martlet does not support this volume type.
        CephFSVolumeSource,CinderVolumeSource,FlexVolumeSource,ISCSIVolumeSource,RBDVolumeSource,\
        ScaleIOVolumeSource,StorageOSVolumeSource
        .secretRef Would name a Secret with credentials, but Martlet does not support this volume \
        type.
        AWSElasticBlockStoreVolumeSource,CinderVolumeSource,PortworxVolumeSource
        .volumeID Would identify the volume, but Martlet does not support this volume type.
        AWSElasticBlockStoreVolumeSource,GCEPersistentDiskVolumeSource
        .partition Would choose a partition by number, but Martlet does not support this volume \
        type.
        CephFSVolumeSource,RBDVolumeSource
        .monitors Would list Ceph's monitors, but Martlet does not support this volume type.
        CephFSVolumeSource,QuobyteVolumeSource,RBDVolumeSource
        .user Would name the user to act as, but Martlet does not support this volume type.
        CephFSVolumeSource,GlusterfsVolumeSource
        .path Would choose what to mount from the servers, but Martlet does not support this \
        volume type.
        FCVolumeSource,ISCSIVolumeSource
        .lun Would choose the logical unit, but Martlet does not support this volume type.
        ScaleIOVolumeSource,StorageOSVolumeSource
        .volumeName Would name the volume, but Martlet does not support this volume type.
        AzureDiskVolumeSource
        .diskName Would name the disk, but Martlet does not support this volume type.
        .diskURI Would locate the disk, but Martlet does not support this volume type.
        .cachingMode Would choose what the host caches, but Martlet does not support this volume \
        type.
        .kind Would tell a managed disk from a blob, but Martlet does not support this volume type.
        AzureFileVolumeSource
        .secretName Would name a Secret with the account's key, but Martlet does not support this \
        volume type.
        .shareName Would name the share, but Martlet does not support this volume type.
        CephFSVolumeSource
        .secretFile Would locate the user's key on the node, but Martlet does not support this \
        volume type.
        FCVolumeSource
        .targetWWNs Would list the targets, but Martlet does not support this volume type.
        .wwids Would identify the disk without targets, but Martlet does not support this volume \
        type.
        FlexVolumeSource
        .driver Would name the program to call, but Martlet does not support this volume type.
        .options Would be handed to the program, but Martlet does not support this volume type.
        FlockerVolumeSource
        .datasetName Would choose the dataset by name, but Martlet does not support this volume \
        type.
        .datasetUUID Would choose the dataset by identifier, but Martlet does not support this \
        volume type.
        GCEPersistentDiskVolumeSource
        .pdName Would name the disk, but Martlet does not support this volume type.
        GitRepoVolumeSource
        .repository Would give the URL to clone, but Martlet does not support this volume type.
        .revision Would choose the commit, but Martlet does not support this volume type.
        .directory Would say where the clone goes, but Martlet does not support this volume type.
        GlusterfsVolumeSource
        .endpoints Would name the Endpoints of the servers, but Martlet does not support this \
        volume type.
        ISCSIVolumeSource
        .targetPortal Would give the target's address, but Martlet does not support this volume \
        type.
        .portals Would give further addresses of the target, but Martlet does not support this \
        volume type.
        .iqn Would name the target, but Martlet does not support this volume type.
        .iscsiInterface Would choose the node's interface, but Martlet does not support this \
        volume type.
        .initiatorName Would name the node to the target, but Martlet does not support this volume \
        type.
        .chapAuthDiscovery Would use CHAP to find targets, but Martlet does not support this \
        volume type.
        .chapAuthSession Would use CHAP to log in, but Martlet does not support this volume type.
        PhotonPersistentDiskVolumeSource
        .pdID Would identify the disk, but Martlet does not support this volume type.
        QuobyteVolumeSource
        .registry Would give the registries' addresses, but Martlet does not support this volume \
        type.
        .volume Would name the volume, but Martlet does not support this volume type.
        .group Would name the group to act as, but Martlet does not support this volume type.
        .tenant Would name the volume's tenant, but Martlet does not support this volume type.
        RBDVolumeSource
        .image Would name the block image, but Martlet does not support this volume type.
        .pool Would name the image's pool, but Martlet does not support this volume type.
        .keyring Would locate the user's key on the node, but Martlet does not support this volume \
        type.
        ScaleIOVolumeSource
        .gateway Would give the gateway's address, but Martlet does not support this volume type.
        .system Would name the storage system, but Martlet does not support this volume type.
        .sslEnabled Would reach the gateway over TLS, but Martlet does not support this volume type.
        .protectionDomain Would name the pool's domain, but Martlet does not support this volume \
        type.
        .storagePool Would name the volume's pool, but Martlet does not support this volume type.
        .storageMode Would choose thin or thick provisioning, but Martlet does not support this \
        volume type.
        StorageOSVolumeSource
        .volumeNamespace Would name the scope in StorageOS, but Martlet does not support this \
        volume type.
        VsphereVirtualDiskVolumeSource
        .volumePath Would locate the disk's file, but Martlet does not support this volume type.
        .storagePolicyName Would choose a policy by name, but Martlet does not support this volume \
        type.
        .storagePolicyID Would choose a policy by identifier, but Martlet does not support this \
        volume type.
        VolumeProjection
        .clusterTrustBundle Would add a file of CA certificates, but Martlet does not support this \
        source.
        .podCertificate Would add a key and a certificate for the pod, but Martlet does not \
        support this source.
        ClusterTrustBundleProjection
        .name Would choose one bundle, but Martlet does not support this source.
        .signerName Would choose the bundles of a signer, but Martlet does not support this source.
        .labelSelector Would narrow the signer's bundles, but Martlet does not support this source.
        .optional Would let the pod start without a bundle, but Martlet does not support this \
        source.
        .path Would say where the certificates go, but Martlet does not support this source.
        PodCertificateProjection
        .signerName Would choose who signs the certificate, but Martlet does not support this \
        source.
        .keyType Would choose the key's algorithm, but Martlet does not support this source.
        .maxExpirationSeconds Would limit the certificate's life, but Martlet does not support \
        this source.
        .credentialBundlePath Would name one file for key and chain, but Martlet does not support \
        this source.
        .keyPath Would name the key's file, but Martlet does not support this source.
        .certificateChainPath Would name the chain's file, but Martlet does not support this source.
        .userAnnotations Would be handed to the signer, but Martlet does not support this source.
        """
}
