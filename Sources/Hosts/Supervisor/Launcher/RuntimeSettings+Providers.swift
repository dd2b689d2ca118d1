import Host
import HostFiles
import PodRuntime
import Resources

extension RuntimeSettings {
    /// Throws if the node could not use the credential providers that `--kubelet-arg` names.
    func checkProviders(_ options: KubernetesOptions) throws {
        let node = try NodeSettings(arguments: options.kubeletArguments)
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
