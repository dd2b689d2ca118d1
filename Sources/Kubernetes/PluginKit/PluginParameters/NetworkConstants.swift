/// The names and sizes on which the network plugins and a host's settings agree.
public enum NetworkConstants {
    /// Begins the name of every interface that a cluster makes.
    public static let interfacePrefix: String = "mt"
    /// The UDP port of VXLAN between hosts.
    public static let vxlanPort: UInt16 = 8472
    /// The DNS domain of Services and pods, unless `--cluster-domain` names another.
    public static let clusterDomain: String = "cluster.local"
}
