import Basics
import HTTP
import HostFiles
import NodeAgent

/// The lifetimes of an agent's certificates and the failures to renew them, in a kubelet's names.
final class NodeCertificateMetrics: MetricSource {
    private let client: TLSCertificate?
    private let clientFailures: Counter?
    /// That of the kubelet port, once it has one.
    private let server: Locked<TLSCertificate?> = Locked(nil)
    private let serverFailures = Counter()

    /// `clientFailures` is nil in a local cluster, whose supervisor renews the certificates.
    init(client: TLSCertificate?, clientFailures: Counter?) {
        self.client = client
        self.clientFailures = clientFailures
    }

    /// The same port, whose certificate is then reported.
    func observing(_ port: KubeletPort) -> KubeletPort {
        KubeletPort(address: port.address, number: port.number, callers: port.callers) { [self] in
            do {
                let options: TLSServerOptions = try port.tls()
                server.withLock { $0 = options.certificate }
                return options
            } catch {
                serverFailures.add()
                throw error
            }
        }
    }

    func write(to text: inout MetricsText) {
        for (role, certificate) in [("client", client), ("server", server.withLock { $0 })] {
            guard let pem: String = certificate?.pair.chainPEM,
                let expires: WallTime = StoredCertificate(role, pem: pem).summary?.expires
            else { continue }
            text.gauge(
                "kubelet_certificate_manager_\(role)_ttl_seconds",
                "Time until the \(role) certificate expires; negative once it has.",
                expires.seconds - WallTime.now().seconds)
        }
        if let clientFailures {
            text.counter(
                "kubelet_certificate_manager_client_expiration_renew_errors",
                "Failed attempts to renew the client certificate.", clientFailures)
        }
        text.counter(
            "kubelet_server_expiration_renew_errors",
            "Failed attempts to get a current certificate for the kubelet port.", serverFailures)
    }
}
