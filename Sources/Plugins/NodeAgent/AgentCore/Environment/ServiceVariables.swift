import Basics
public import Objects
import Views

/// The environment variables that describe Services to a container.
public enum ServiceVariables {
    /// Headless and ExternalName Services have none.
    public static func of(_ service: Object) -> [(name: String, value: String)] {
        let spec: CoreV1.ServiceSpec = CoreV1.Service(service).spec
        guard let address = IPAddress(spec.clusterIP), let first = spec.ports.first else {
            return []
        }
        let prefix: String = variableName(service.name)
        let host: String = address.isIPv6 ? "[\(address)]" : address.description
        var result: [(name: String, value: String)] = [
            ("\(prefix)_SERVICE_HOST", spec.clusterIP), ("\(prefix)_SERVICE_PORT", "\(first.port)"),
        ]
        for (index, port) in spec.ports.enumerated() {
            let transport: String = port.protocol.isEmpty ? "tcp" : port.protocol.lowercased()
            let url: String = "\(transport)://\(host):\(port.port)"
            let link: String = "\(prefix)_PORT_\(port.port)_\(transport.uppercased())"
            if !port.name.isEmpty {
                result.append(("\(prefix)_SERVICE_PORT_\(variableName(port.name))", "\(port.port)"))
            }
            if index == 0 { result.append(("\(prefix)_PORT", url)) }
            result.append((link, url))
            result.append((link + "_PROTO", transport))
            result.append((link + "_PORT", "\(port.port)"))
            result.append((link + "_ADDR", spec.clusterIP))
        }
        return result
    }

    private static func variableName(_ name: String) -> String {
        String(name.uppercased().map { $0 == "-" ? "_" : $0 })
    }
}
