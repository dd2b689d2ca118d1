package import Basics
import Documents
import Kinds
package import ObjectCache
import Objects
import PluginParameters
package import Reconciling
import Views

package import struct Streams.DialRule

/// A server that a route knows by name: that of an ExternalName Service, or of `auth-url`. Pure.
package struct NamedServer: Sendable, Hashable {
    private static let endpointsMax: Int = 64

    /// In lower case. It may be an address.
    package let name: String
    package let port: UInt16
    /// As `BackendProtocol` reads it.
    package let appProtocol: String
    /// Whether the name may be that of an ExternalName Service, or a Service's short name. A
    /// backend's may not, because that would lead past the list of allowed names.
    package var followsAlias: Bool = false
    /// The cluster's.
    package var domain: String = NetworkConstants.clusterDomain

    package init(name: String, port: UInt16, appProtocol: String, followsAlias: Bool = false) {
        (self.name, self.port, self.appProtocol) = (name, port, appProtocol)
        self.followsAlias = followsAlias
    }

    /// The Service that has this name in the cluster's DNS, or whose pod has it.
    package var service: ObjectReference? { inCluster?.service }

    /// For a name of the form `SERVICE.NAMESPACE`, the server that a pod would try first.
    package var expanded: NamedServer? {
        guard name.count(where: { $0 == "." }) == 1, name.last != "." else { return nil }
        return NamedServer(name: name + ".svc", port: port, appProtocol: appProtocol)
    }

    /// The same name in a cluster with this domain.
    package func within(_ domain: String) -> NamedServer {
        var server: NamedServer = self
        server.domain = domain
        return server
    }

    private var inCluster: (service: ObjectReference, hostname: String?)? {
        let labels: [String] = name.split(separator: ".").map(String.init)
        for start in 0...1 {
            let zone: String = labels.dropFirst(start + 2).joined(separator: ".")
            guard zone == "svc" || zone == "svc." + domain else { continue }
            let found = ObjectReference(.service, namespace: labels[start + 1], name: labels[start])
            return (found, labels[..<start].first)
        }
        return nil
    }

    /// - Parameter sources: The Service, and then its slices.
    package func backend(of sources: [CachedObject], rule: DialRule) -> Result<Backend, Fault> {
        let service = CompiledService(sources, rule: rule)
        if let restriction = service.restriction { return failure(restriction) }
        let hostname: String? = inCluster?.hostname
        // These names stand for pods' own addresses, at which every port is open.
        if hostname != nil || service.isHeadless && service.ports[String(port)] == nil {
            let pods: [DiscoveryV1.Endpoint] = sources.dropFirst().compactMap(\.transientObject)
                .flatMap { DiscoveryV1.EndpointSlice($0.json).endpoints }
                .filter { $0.conditions.ready != false }
                .filter { hostname == nil || $0.hostname == hostname }
            return backend(at: pods.flatMap(\.addresses).compactMap { IPAddress($0) }, rule: rule)
        }
        guard !service.isExternalName, let port = service.ports[String(port)] else {
            return failure("is no TCP port of a Service with endpoints")
        }
        return backend(service.endpoints(of: port), otherwise: "has no ready endpoints")
    }

    /// IPv6 is used only without IPv4, because many hosts have no route for it.
    package func backend(at addresses: [IPAddress], rule: DialRule) -> Result<Backend, Fault> {
        let allowed: [IPAddress] = addresses.filter(rule.allows)
        let older: [IPAddress] = allowed.filter { !$0.isIPv6 }
        return backend(
            (older.isEmpty ? allowed : older).map { Endpoint(address: $0, port: port) },
            otherwise: addresses.isEmpty
                ? "does not resolve" : "is a loopback or link-local address")
    }

    package func failure(_ text: String) -> Result<Backend, Fault> {
        .failure(Fault("BackendNotFound", "\(name):\(port) \(text)"))
    }

    private func backend(_ endpoints: [Endpoint], otherwise: String) -> Result<Backend, Fault> {
        guard !endpoints.isEmpty else { return failure(otherwise) }
        let declared = BackendProtocol(appProtocol)
        var list = EndpointList(speaksHTTP2: declared.isHTTP2)
        for var endpoint in endpoints.prefix(Self.endpointsMax) {
            endpoint.serverName = name.last == "." ? String(name.dropLast()) : name
            if declared.isTLS { endpoint.tlsProtocol = declared.isHTTP2 ? "h2" : "http/1.1" }
            list.endpoints.append(endpoint)
            list.byToken[CookieAffinity.token(for: endpoint)] = endpoint
        }
        return .success(Backend(name: name, route: RouteName(), list: list))
    }
}

/// The names to which an IngressClass lets ExternalName Services lead.
struct ExternalNameRule: Sendable, Hashable {
    static let annotation: String = "martlet.io/external-names"

    let className: String
    /// Names, `*.suffix` for any number of further labels, or `*`.
    let list: String?

    func allows(_ name: String) -> Bool {
        let labels: [Substring] = name.split(separator: ".")
        return (list ?? "").lowercased().split { $0 == "," || $0.isWhitespace }.contains { item in
            let pattern: [Substring] = item.split(separator: ".")
            guard pattern.first == "*" else { return pattern == labels }
            return labels.count >= pattern.count
                && labels.suffix(pattern.count - 1) == pattern.dropFirst()
        }
    }
}
