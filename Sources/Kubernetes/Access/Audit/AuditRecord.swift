import Basics
public import Documents
public import Identity
import Objects

/// The `audit.k8s.io/v1` Event of one request, written once for each stage.
public final class AuditRecord {
    public let id: String
    public let level: AuditPolicy.Level
    private let log: AuditLog
    private let decision: AuditPolicy.Decision
    private var event: JSON = ["kind": "Event", "apiVersion": "audit.k8s.io/v1"]

    /// Nil if the policy does not log the request.
    public init?(
        _ log: AuditLog, _ user: UserInfo, _ request: AccessRequest, version: String, uri: String,
        userAgent: String?, source: String?
    ) {
        guard let decision = log.policy.decide(user, request) else { return nil }
        var random = SystemRandomNumberGenerator()
        id = Names.uid(using: &random)
        level = decision.level
        self.log = log
        self.decision = decision
        event["level"] = .string(level.rawValue)
        event["auditID"] = .string(id)
        event["requestURI"] = .string(uri)
        event["verb"] = .string(request.verb)
        event["user"] = user.json
        event["sourceIPs"] = source.map { .array([.string($0)]) }
        event["userAgent"] = userAgent.map { .string(String($0.prefix(1024))) }
        let reference: KeyValuePairs<String, String> = [
            "resource": request.resource, "namespace": request.namespace, "name": request.name,
            "apiGroup": request.group, "apiVersion": version, "subresource": request.subresource,
        ]
        for (key, value) in reference where !value.isEmpty {
            event.set(.string(value), at: "objectRef", key)
        }
        event["requestReceivedTimestamp"] = .string(WallTime.now().rfc3339Micro)
    }

    public func setImpersonated(_ user: UserInfo) { event["impersonatedUser"] = user.json }

    /// For a create, whose URL has no name.
    public func setName(_ name: String) { event.set(.string(name), at: "objectRef", "name") }

    /// Keeps the bodies that the level asks for.
    public func setBodies(request: @autoclosure () -> JSON?, response: @autoclosure () -> JSON?) {
        guard level != .metadata else { return }
        event["requestObject"] = request().map(trimmed)
        if level == .requestResponse { event["responseObject"] = response().map(trimmed) }
    }

    public func write(_ stage: AuditPolicy.Stage, status: JSON? = nil) async {
        guard !decision.omittedStages.contains(stage.rawValue) else { return }
        event["stage"] = .string(stage.rawValue)
        event["stageTimestamp"] = .string(WallTime.now().rfc3339Micro)
        event["responseStatus"] = status
        for (key, value) in AuditAnnotations.current.get()?.all ?? [:] {
            event.set(.string(value), at: "annotations", key)
        }
        await log.append(event)
    }

    private func trimmed(_ body: JSON) -> JSON {
        guard decision.omitsManagedFields else { return body }
        var json: JSON = body
        json.set(nil, at: "metadata", "managedFields")
        json.updateEach("items") { $0.set(nil, at: "metadata", "managedFields") }
        return json
    }
}
