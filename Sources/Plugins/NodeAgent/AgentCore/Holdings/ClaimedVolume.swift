/// The directory behind a PersistentVolumeClaim.
package struct ClaimedVolume: Sendable {
    package enum Origin: Sendable {
        case provisioned
        case local
        case hostPath(type: String)
        /// Another program has mounted it, and its ownership is settled.
        case mounted
    }

    package var path: String
    package var origin: Origin
    /// It has moved in as a `hostPath` volume, to which Kubernetes applies no `fsGroup`.
    package var wasHostPath: Bool = false

    package init(path: String, origin: Origin) { (self.path, self.origin) = (path, origin) }
}

/// What a pod's claims and its inline CSI and NFS volumes lead to.
package struct ResolvedVolumes: Sendable {
    /// By the volume's name in the pod.
    package var claims: [String: ClaimedVolume] = [:]
    /// Those that another program has yet to mount.
    package var mounts: [VolumeUse] = []

    package init() {}
}
