import Audit
import Basics
import Documents
import HTTP
import History
import Identity
import Kinds
import Objects
import Pipeline
import Tokens

/// Fills the audit record of one request, and those of the objects that a history call touches.
final class RequestAudit {
    private let log: AuditLog
    private let head: HTTPRequestHead
    private let info: RequestInfo
    private var user: UserInfo = .anonymous
    private var impersonated: UserInfo?
    private var isAllowed: Bool = false
    /// Those that are not written yet.
    private var events: [Bytes] = []
    /// What admission adds.
    let annotations: AuditAnnotations = AuditAnnotations()
    /// Nil unless the request is a history call.
    let touched: TouchedObjects?
    /// Nil until the user is known, and if the policy leaves the request out.
    private(set) var record: AuditRecord?

    init(_ log: AuditLog, _ head: HTTPRequestHead, _ info: RequestInfo) {
        self.log = log
        self.head = head
        self.info = info
        touched = info.isHistoryCall ? TouchedObjects() : nil
    }

    var hasEvents: Bool { !events.isEmpty }

    /// Calls back, on another thread, when the events so far are written.
    func write(_ done: @escaping @Sendable () -> Void) {
        log.append(exchange(&events, with: []), done)
    }

    func begin(_ user: UserInfo, _ action: AccessRequest) {
        self.user = user
        record = makeRecord(action, version: info.version, id: head.headers.auditID)
        record?.add(.received, to: &events)
    }

    func noteLateToken(_ tokens: TokenService) {
        guard let record, head.peer?.commonName.isEmpty != false,
            let token: String = head.headers.bearerToken,
            let note: String = tokens.lateUse(of: token, now: .now())
        else { return }
        record.annotate("authentication.k8s.io/stale-token", note)
    }

    func setDecision(isAllowed: Bool, reason: String) {
        self.isAllowed = isAllowed
        record?.annotate("authorization.k8s.io/decision", isAllowed ? "allow" : "forbid")
        record?.annotate("authorization.k8s.io/reason", reason)
    }

    func startStream() { record?.add(.started, to: &events) }

    func setImpersonated(_ target: UserInfo) {
        impersonated = target
        record?.setImpersonated(target)
    }

    private func makeRecord(
        _ action: AccessRequest, version: String, id: String? = nil, shortensURI: Bool = false
    ) -> AuditRecord? {
        let uri: String = head.query.isEmpty ? head.path : "\(head.path)?\(head.query)"
        var random = BufferedRandom()
        return AuditRecord(
            log, id: id ?? Names.uid(using: &random), user, action, version: version,
            uri: shortensURI ? InputLimits.shortened(uri) : uri,
            userAgent: head.headers.first("user-agent"), source: head.remoteAddress,
            forwardedFor: head.headers.forwardedAddresses)
    }

    /// Writes the events of a history call's objects, which may be many, one object at a time.
    func writeTouched(_ error: APIError?) async {
        for entry in touched?.entries ?? [] {
            add(entry, error)
            if hasEvents { await withCheckedContinuation { done in write { done.resume() } } }
        }
    }

    /// Adds the last event. `response` is nil after a stream or a route, which sent `status`.
    func end(_ response: APIResponse?, _ error: APIError?, status: Int, requestBody: Bytes) {
        guard let record else { return }
        for (key, value) in annotations.all { record.annotate(key, value) }
        let code: Int = error?.code ?? response?.status ?? status
        // Only requests that were let in may fill the log with their bodies.
        if info.target == .resource, isAllowed {
            let body: Bytes = response?.body ?? []
            if info.verb == "create", info.name.isEmpty,
                let name: String = response?.createdKey.flatMap(ResourceKind.parse)?.name
                    ?? Self.decode(error == nil ? body : requestBody)?.path("metadata", "name")?
                    .stringValue
            {
                record.setName(String(name.prefix(253)))
            }
            record.setBodies(request: Self.decode(requestBody), response: Self.decode(body))
        }
        let success: JSON = ["metadata": [:], "code": .integer(Int64(code))]
        record.add(.complete, status: error?.status ?? success, to: &events)
    }

    /// Logs a part of a history call as the REST request with the same effect.
    private func add(_ entry: TouchedObjects.Entry, _ error: APIError?) {
        guard let record = makeRecord(entry.access, version: entry.version, shortensURI: true)
        else { return }
        if let impersonated { record.setImpersonated(impersonated) }
        let failure: APIError? = entry.isCommitted ? nil : error
        let success: JSON = ["metadata": [:], "code": entry.access.verb == "create" ? 201 : 200]
        record.add(.received, to: &events)
        for (key, value) in entry.annotations { record.annotate(key, value) }
        record.annotate("authorization.k8s.io/decision", entry.isAllowed ? "allow" : "forbid")
        if entry.isAllowed {
            record.setBodies(
                request: entry.request, response: failure == nil ? entry.response : nil)
        }
        // The message may quote another object, for which the policy has another level.
        var status: JSON? = failure?.status
        for key in ["message", "details"] { status?[key] = nil }
        record.add(.complete, status: status ?? success, to: &events)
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
