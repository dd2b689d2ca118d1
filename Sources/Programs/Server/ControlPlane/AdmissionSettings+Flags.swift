package import Admission
import Documents
package import Host
package import HostFiles

extension AdmissionSettings {
    /// Reads the file of `--admission-control-config-file`, if there is one.
    package init(_ access: AccessOptions, _ network: NetworkSettings = NetworkSettings())
        throws(HostError)
    {
        self.init()
        nodePorts = network.nodePortRange
        guard let path: String = access.admissionPath else { return }
        do {
            try configure(with: try ConfigDocument.parse(try Files.load(path))) { other in
                let folder: String = other.hasPrefix("/") ? "" : Files.folder(of: path) + "/"
                return try ConfigDocument.parse(try Files.load(folder + other))
            }
        } catch {
            throw HostError("--admission-control-config-file \(path): \(error)")
        }
    }
}
