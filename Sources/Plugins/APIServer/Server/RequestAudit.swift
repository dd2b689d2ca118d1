import Audit
import Basics
import Documents
import HTTP
import History
import Identity
import Objects

/// Fills the audit record of one request, and those of the objects that a history call touches.
final class RequestAudit {
    private let log: AuditLog
    private let request: HTTPRequest
    private let info: RequestInfo
    private var user: UserInfo = .anonymous
    private var impersonated: UserInfo?
    /// Nil unless the request is a history call.
    let touched: TouchedObjects?
    /// Nil until the user is known, and if the policy leaves the request out.
    private(set) var record: AuditRecord?

    init?(_ log: AuditLog?, _ request: HTTPRequest, _ info: RequestInfo) {
        guard let log else { return nil }
        self.log = log
        self.request = request
        self.info = info
        touched = info.isHistoryCall ? TouchedObjects() : nil
    }

    func begin(_ user: UserInfo, _ action: AccessRequest) async {
        self.user = user
        record = makeRecord(action, version: info.version)
        await record?.write(.received)
    }

    func setImpersonated(_ target: UserInfo) {
        impersonated = target
        record?.setImpersonated(target)
    }

    private func makeRecord(
        _ action: AccessRequest, version: String, shortensURI: Bool = false
    ) -> AuditRecord? {
        let head: HTTPRequestHead = request.head
        let uri: String = head.query.isEmpty ? head.path : "\(head.path)?\(head.query)"
        return AuditRecord(
            log, user, action, version: version,
            uri: shortensURI ? InputLimits.shortened(uri) : uri,
            userAgent: head.headers.first("user-agent"), source: head.remoteAddress)
    }

    /// Writes the last event before the client gets `response`, which is nil after a stream.
    func end(_ response: inout APIResponse?, _ error: APIError?) async {
        for entry in touched?.entries ?? [] { await write(entry, error) }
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
        await record.write(.complete, status: error?.status ?? success)
    }

    /// Logs a part of a history call as the REST request with the same effect.
    private func write(_ entry: TouchedObjects.Entry, _ error: APIError?) async {
        guard let record = makeRecord(entry.access, version: entry.version, shortensURI: true)
        else { return }
        if let impersonated { record.setImpersonated(impersonated) }
        let failure: APIError? = entry.isCommitted ? nil : error
        let success: JSON = ["metadata": [:], "code": entry.access.verb == "create" ? 201 : 200]
        await AuditAnnotations.current.withValue(AuditAnnotations()) {
            await record.write(.received)
            for (key, value) in entry.annotations { AuditAnnotations.add(key, value) }
            AuditAnnotations.add(
                "authorization.k8s.io/decision", entry.isAllowed ? "allow" : "forbid")
            if entry.isAllowed {
                record.setBodies(
                    request: entry.request, response: failure == nil ? entry.response : nil)
            }
            // The message may quote another object, for which the policy has another level.
            var status: JSON? = failure?.status
            for key in ["message", "details"] { status?[key] = nil }
            await record.write(.complete, status: status ?? success)
        }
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
