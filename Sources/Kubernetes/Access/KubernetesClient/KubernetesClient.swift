package import Basics
package import Documents
package import HTTP

/// Calls the Kubernetes API, for the agent, the server's own jobs and the command line.
public struct KubernetesClient: Sendable {
    /// Sends one request and returns the whole answer, or throws by its own deadline.
    package typealias Transport =
        @Sendable (HTTPClientRequest, Bytes) async throws -> HTTPClientResponse

    /// An answer that is not a success with JSON.
    package struct Refusal: Error, CustomStringConvertible {
        package let status: Int
        /// Null if the answer is not JSON.
        package let body: JSON

        /// The server's message.
        package var description: String { body["message"]?.stringValue ?? "HTTP status \(status)" }
    }

    package let send: Transport

    package init(send: @escaping Transport) { self.send = send }

    /// Returns the server's JSON. Throws a `Refusal`, or the transport's error, after which the
    /// outcome of a write is unknown.
    package func call(
        _ method: String, _ target: String, type: String = "application/json", body: Bytes = []
    ) async throws -> JSON {
        let request = HTTPClientRequest(
            method: method, target: target, headers: ["content-type": type])
        let response: HTTPClientResponse = try await send(request, body)
        let json: JSON? = try? JSON.parse(response.body)
        if response.status < 300, let json { return json }
        throw Refusal(status: response.status, body: json ?? .null)
    }
}
