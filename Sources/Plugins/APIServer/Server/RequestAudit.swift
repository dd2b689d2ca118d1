import Audit
import Basics
import Documents
import HTTP
import Identity
import Objects

/// Fills the audit record of one request.
final class RequestAudit {
    private let log: AuditLog
    private let request: HTTPRequest
    private let info: RequestInfo
    /// Nil until the user is known, and if the policy leaves the request out.
    private(set) var record: AuditRecord?

    init?(_ log: AuditLog?, _ request: HTTPRequest, _ info: RequestInfo) {
        guard let log else { return nil }
        self.log = log
        self.request = request
        self.info = info
    }

    func begin(_ user: UserInfo, _ action: AccessRequest) {
        let head: HTTPRequestHead = request.head
        record = AuditRecord(
            log, user, action, version: info.version,
            uri: head.query.isEmpty ? head.path : "\(head.path)?\(head.query)",
            userAgent: head.headers.first("user-agent"), source: head.remoteAddress)
        record?.write(.received)
    }

    /// Writes the last event before the client gets `response`, which is nil after a stream.
    func end(_ response: inout APIResponse?, _ error: APIError?) {
        guard let record else { return }
        response?.headers.set("audit-id", record.id)
        let code: Int = error?.code ?? response?.status ?? 200
        // Only requests that were let in may fill the log with their bodies.
        let decision: String? = AuditAnnotations.current.get()?.all["authorization.k8s.io/decision"]
        if info.target == .resource, decision == "allow" {
            let body: Bytes = response?.body ?? []
            if info.verb == "create", info.name.isEmpty,
                let name = Self.decode(error == nil ? body : request.body)?.path(
                    "metadata", "name")?.stringValue
            {
                record.setName(String(name.prefix(253)))
            }
            record.setBodies(request: Self.decode(request.body), response: Self.decode(body))
        }
        let success: JSON = ["metadata": [:], "code": .integer(Int64(code))]
        record.write(.complete, status: error?.status ?? success)
    }

    private static func decode(_ body: Bytes) -> JSON? {
        if body.isEmpty { return nil }
        if body.hasPrefix(ProtobufEnvelope.magic), let envelope = try? ProtobufEnvelope(body) {
            return try? RequestBody.decode(
                contentType: Representation.Media.protobuf.rawValue, body,
                apiVersion: envelope.apiVersion, kind: envelope.kind
            ).json
        }
        return (try? JSON.parse(body)) ?? (try? YAML.parse(body))
    }
}
