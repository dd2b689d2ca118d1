/// The names and sizes on which the network plugins and a host's settings agree.
public enum NetworkConstants {
    /// Begins the name of every interface that a cluster makes.
    public static let interfacePrefix: String = "mt"
    /// What a VXLAN header takes of an interface's MTU.
    public static let vxlanOverheadBytes: Int64 = 50
    /// The DNS domain of Services and pods.
    public static let clusterDomain: String = "cluster.local"
}
