import Objects

/// The question that `authorizer.….check(verb)` asks.
public struct CELAccessCheck: Sendable, Hashable {
    /// A service account to check in place of the requester.
    public var serviceAccountNamespace: String?
    public var serviceAccountName: String?
    /// Set for a non-resource request.
    public var path: String?
    public var verb: String = ""
    public var group: String = ""
    public var resource: String = ""
    public var subresource: String = ""
    public var namespace: String = ""
    public var name: String = ""
    public var fieldSelector: String = ""
    public var labelSelector: String = ""

    public init() {}
}

public struct CELAccessDecision: OpaqueValue, Equatable {
    public static let celType: CELType = .opaque("kubernetes.authorization.Decision")

    let isAllowed: Bool
    let reason: String
    let error: String?

    public init(isAllowed: Bool, reason: String = "", error: String? = nil) {
        self.isAllowed = isAllowed
        self.reason = reason
        self.error = error
    }
}

public typealias CELAuthorizer = @Sendable (CELAccessCheck) -> CELAccessDecision

extension CELType {
    public static let authorizer: CELType = .opaque("kubernetes.authorization.Authorizer")
    /// The type of `authorizer.requestResource`.
    public static let resourceCheck: CELType = .opaque("kubernetes.authorization.ResourceCheck")
}

extension CELValue {
    public static func authorizer(_ decide: @escaping CELAuthorizer) -> CELValue {
        .opaque(CheckBuilder(dynamicCELType: .authorizer, check: CELAccessCheck(), decide: decide))
    }

    public static func resourceCheck(
        _ check: CELAccessCheck, _ decide: @escaping CELAuthorizer
    ) -> CELValue {
        .opaque(CheckBuilder(dynamicCELType: .resourceCheck, check: check, decide: decide))
    }
}

private struct CheckBuilder: OpaqueValue {
    static var celType: CELType { .authorizer }

    /// The stage that the check has reached.
    var dynamicCELType: CELType
    var check: CELAccessCheck
    let decide: CELAuthorizer

    func isEqual(to other: any OpaqueValue) -> Bool { check == (other as? Self)?.check }
}

extension Library {
    mutating func addAuthorizer() {
        add(".serviceAccount", [.authorizer, .string, .string], .authorizer) {
            var builder: CheckBuilder = try $0[0].unwrap(CheckBuilder.self)
            guard NameRules.dnsLabel($0[1].text).isEmpty, NameRules.dnsSubdomain($0[2].text).isEmpty
            else { throw CELError("invalid service account namespace or name") }
            builder.check.serviceAccountNamespace = $0[1].text
            builder.check.serviceAccountName = $0[2].text
            return .opaque(builder)
        }
        let resource: CELType = .resourceCheck
        let path: CELType = .opaque("kubernetes.authorization.PathCheck")
        let group: CELType = .opaque("kubernetes.authorization.GroupCheck")
        addStep("path", .authorizer, path, isRequired: true) { $0.path = $1 }
        addStep("group", .authorizer, group) { $0.group = $1 }
        addStep("resource", group, resource, isRequired: true) { $0.resource = $1 }
        addStep("subresource", resource, resource) { $0.subresource = $1 }
        addStep("namespace", resource, resource) { $0.namespace = $1 }
        addStep("name", resource, resource) { $0.name = $1 }
        addStep("fieldSelector", resource, resource, cost: .selector) { $0.fieldSelector = $1 }
        addStep("labelSelector", resource, resource, cost: .selector) { $0.labelSelector = $1 }
        addCheck(path)
        addCheck(resource)
        let decision: CELAccessDecision.Type = CELAccessDecision.self
        addGetter(".allowed", of: decision, .bool) { .bool($0.isAllowed) }
        addGetter(".reason", of: decision, .string) { .string($0.reason) }
        addGetter(".errored", of: decision, .bool) { .bool($0.error != nil) }
        addGetter(".error", of: decision, .string) { .string($0.error ?? "") }
    }

    private mutating func addStep(
        _ name: String, _ from: CELType, _ to: CELType, isRequired: Bool = false,
        cost: Cost = .fixed(1),
        set: @escaping @Sendable (inout CELAccessCheck, String) -> Void
    ) {
        let parameters: [CELType] = [from, .string]
        add("." + name, parameters, to, cost: cost) { arguments in
            var builder: CheckBuilder = try arguments[0].unwrap(CheckBuilder.self)
            if isRequired, arguments[1].text.allSatisfy({ $0.isWhitespace }) {
                throw CELError("\(name) must not be empty")
            }
            set(&builder.check, arguments[1].text)
            builder.dynamicCELType = to
            return .opaque(builder)
        }
    }

    /// The cost allows two checks in one expression.
    private mutating func addCheck(_ stage: CELType) {
        let parameters: [CELType] = [stage, .string]
        add(".check", parameters, CELAccessDecision.celType, cost: .fixed(350_000)) {
            var builder: CheckBuilder = try $0[0].unwrap(CheckBuilder.self)
            builder.check.verb = $0[1].text
            return .opaque(builder.decide(builder.check))
        }
    }
}
