package import HostFiles

package import struct Host.HostError

extension RuntimeSettings {
    /// Throws if one of the settings does not go with the kind of runtime.
    package func checkFlags() throws(HostError) {
        guard mirrors.isEmpty || kind == .containerd else {
            throw HostError("--registry-mirror needs --runtime containerd")
        }
        guard registries == nil || kind == .containerd else {
            throw HostError("--registries needs --runtime containerd")
        }
        guard cniFolder == nil || kind == .cri else {
            throw HostError("--write-cni-config needs --runtime cri")
        }
        guard socketPath.isEmpty == (kind != .cri) else {
            throw HostError("--runtime cri and --container-runtime-endpoint need each other")
        }
    }
}
