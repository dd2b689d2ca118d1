/// How pod traffic travels between hosts.
public enum PodNetworkMode: String, Codable, Sendable, CaseIterable {
    case vxlan, direct, cni
}
