/// Martlet's OCI image, which holds one development cluster in the host's data directory.
enum ContainerImage {
    /// Whether this process runs in it.
    static var isInside: Bool { Kubeconfig.variable("MARTLET_IN_IMAGE") != nil }
}
