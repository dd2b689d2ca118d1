package import Basics
import Kinds
import Objects

/// The ConfigMaps in which kubeadm and k3s keep the configuration of CoreDNS.
package enum CoreDNSConfigMaps {
    package static let keys: [Bytes] = ["coredns", "coredns-custom"].map {
        ResourceKind.configMap.key(namespace: "kube-system", name: $0)
    }
}
