package import Admission
import Basics
import Documents
package import Host
package import HostFiles

extension AdmissionSettings {
    /// A host's settings. Without a file of its own, a server has the levels that it inherited.
    init(_ access: AccessOptions, on hostFiles: StoredHost) throws {
        try self.init(access)
        nodePorts = try hostFiles.network.nodePortRange
        guard access.admissionPath == nil, let text = try hostFiles.joined?.podSecurity else {
            return
        }
        podSecurity = try PodSecurityDefaults(try JSON.parse(Bytes(text.utf8)))
    }

    /// The PodSecurityConfiguration in JSON, if there is one.
    var podSecurityText: String? {
        get throws {
            guard let document = try JSON.parse(Bytes(argument.utf8))["podSecurity"],
                document != .null
            else { return nil }
            return String(decoding: document.bytes(), as: UTF8.self)
        }
    }

    /// Reads the file of `--admission-control-config-file`, if there is one.
    package init(_ access: AccessOptions) throws(HostError) {
        self.init()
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
