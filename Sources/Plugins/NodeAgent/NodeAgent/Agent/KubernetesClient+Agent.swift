import AgentCore
import Documents
import HTTP
import KubernetesClient
import PodRuntime

extension KubernetesClient {
    /// Posts a review or a request for a token. The error's reason has the HTTP status, if any.
    func post(_ path: String, _ body: JSON) async throws(RuntimeError) -> JSON {
        do {
            return try await call("POST", path, body: body.bytes())
        } catch let refusal as Refusal {
            throw RuntimeError("HTTP \(refusal.status)", refusal.description)
        } catch {
            throw RuntimeError("Unavailable", (error as? HTTPError)?.message ?? "\(error)")
        }
    }
}
