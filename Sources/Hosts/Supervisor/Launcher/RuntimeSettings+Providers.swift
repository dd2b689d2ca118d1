import Host
import HostFiles
import PodRuntime
import Resources

extension RuntimeSettings {
    /// Throws if the node could not use the log limits or credential providers of `--kubelet-arg`.
    func checkProviders(_ options: KubernetesOptions) throws {
        let node = try NodeSettings(arguments: options.kubeletArguments)
        guard kind != .process || node.containerLogs == LogLimits() else {
            throw HostError("the limits of container logs need --runtime containerd or cri")
        }
        guard let path = node.providerConfiguration, let programs = node.providerPrograms else {
            return
        }
        guard kind == .containerd || kind == .cri else {
            throw HostError("image-credential-provider-config needs --runtime containerd or cri")
        }
        do { _ = try CredentialProvider.read(path, programs: programs) } catch {
            throw HostError("image-credential-provider-config: \(error)")
        }
    }
}
