/// The versions that Martlet reports.
public enum MartletVersion {
    public static let own = "0.8.0"
    /// The Kubernetes API level that is served.
    public static let kubernetes = "1.36.1"
    /// That level as `/version` and the nodes give it.
    public static let gitVersion: String = "v\(kubernetes)+martlet"
    /// The etcd API level that is served.
    public static let etcd = "3.7.0"

    package static var text: String {
        "martlet \(own) (Kubernetes API \(kubernetes), etcd API \(etcd))"
    }
}
