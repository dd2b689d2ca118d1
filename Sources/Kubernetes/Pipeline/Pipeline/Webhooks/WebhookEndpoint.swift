import Basics
public import Documents
import FoundationEssentials
import HTTP
public import Streams
import Views

public struct WebhookFailure: Error, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}

/// The HTTPS server that a webhook's `clientConfig` names.
public struct WebhookEndpoint: Sendable {
    private let backend: Backend
    private let tls: BackendTLS
    private let authority: String
    private let path: String

    public init(clientConfig: JSON) {
        var url = URLComponents()
        var serverName: String? = nil
        let config = AdmissionRegistrationV1.WebhookClientConfig(clientConfig)
        if let service = config.service.ifPresent {
            let (name, namespace) = (service.name, service.namespace)
            let port = Int(service.port ?? 443)
            backend = .service(namespace: namespace, name: name, port: port)
            serverName = "\(name).\(namespace).svc"
            authority = "\(name).\(namespace).svc:\(port)"
            url.path = service.path ?? ""
        } else {
            url = URLComponents(string: config.url ?? "") ?? url
            let written: String = url.encodedHost ?? ""
            let host: String = written.filter { $0 != "[" && $0 != "]" }
            backend = .address(host: host, port: url.port ?? 443)
            authority = written + (url.port.map { ":\($0)" } ?? "")
        }
        path = ServerURL.cleaned(url.percentEncodedPath)
        let bundle: Bytes? = config.caBundle.ifPresent.flatMap { try? Base64.decode($0).get() }
        tls = BackendTLS(
            authorityPEM: bundle.map { String(decoding: $0, as: UTF8.self) }, serverName: serverName
        )
    }

    /// Sends a review and returns the JSON of a successful response.
    public func post(
        _ review: JSON, using client: BackendClient, timeoutSeconds: Int64
    ) async throws(WebhookFailure) -> JSON {
        let request = HTTPClientRequest(
            method: "POST", target: "\(path)?timeout=\(timeoutSeconds)s",
            headers: [
                "content-type": "application/json", "accept": "application/json",
                "user-agent": "kube-apiserver-admission",
            ],
            authority: authority)
        let subject: String = "Post \"https://\(authority)\(request.target)\""
        let response: HTTPClientResponse
        do {
            response = try await client.call(
                request, body: review.bytes(), to: backend, tls: tls,
                timeoutMilliseconds: UInt64(clamping: timeoutSeconds).saturatingMultiply(1000))
        } catch {
            throw WebhookFailure("\(subject): \(error)")
        }
        guard (200..<300).contains(response.status) else {
            throw WebhookFailure("\(subject): the server responded with status \(response.status)")
        }
        do {
            return try JSON.parse(response.body)
        } catch {
            throw WebhookFailure("\(subject): the response is not JSON: \(error)")
        }
    }
}
