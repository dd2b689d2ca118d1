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
    public static let authorizer: CELType = CheckBuilder<Authorizer>.celType
    /// The type of `authorizer.requestResource`.
    public static let resourceCheck: CELType = CheckBuilder<ResourceCheck>.celType
}

extension CELValue {
    public static func authorizer(_ decide: @escaping CELAuthorizer) -> CELValue {
        .opaque(CheckBuilder<Authorizer>(check: CELAccessCheck(), decide: decide))
    }

    public static func resourceCheck(
        _ check: CELAccessCheck, _ decide: @escaping CELAuthorizer
    ) -> CELValue {
        .opaque(CheckBuilder<ResourceCheck>(check: check, decide: decide))
    }
}

// The stages of building a check. Their names are the CEL type names.
private enum Authorizer {}
private enum PathCheck {}
private enum GroupCheck {}
private enum ResourceCheck {}

private struct CheckBuilder<Stage: Sendable>: OpaqueValue {
    static var celType: CELType { .opaque("kubernetes.authorization.\(Stage.self)") }

    var check: CELAccessCheck
    let decide: CELAuthorizer

    func isEqual(to other: any OpaqueValue) -> Bool { check == (other as? Self)?.check }
}

extension Library {
    mutating func addAuthorizer() {
        add(".serviceAccount", [.authorizer, .string, .string], .authorizer) {
            var builder: CheckBuilder<Authorizer> = try $0[0].unwrap(CheckBuilder<Authorizer>.self)
            guard NameRules.dnsLabel($0[1].text).isEmpty, NameRules.dnsSubdomain($0[2].text).isEmpty
            else { throw CELError("invalid service account namespace or name") }
            builder.check.serviceAccountNamespace = $0[1].text
            builder.check.serviceAccountName = $0[2].text
            return .opaque(builder)
        }
        let resource: ResourceCheck.Type = ResourceCheck.self
        addStep("path", Authorizer.self, PathCheck.self, isRequired: true) { $0.path = $1 }
        addStep("group", Authorizer.self, GroupCheck.self) { $0.group = $1 }
        addStep("resource", GroupCheck.self, resource, isRequired: true) { $0.resource = $1 }
        addStep("subresource", resource, resource) { $0.subresource = $1 }
        addStep("namespace", resource, resource) { $0.namespace = $1 }
        addStep("name", resource, resource) { $0.name = $1 }
        addStep("fieldSelector", resource, resource, cost: .selector) { $0.fieldSelector = $1 }
        addStep("labelSelector", resource, resource, cost: .selector) { $0.labelSelector = $1 }
        addCheck(PathCheck.self)
        addCheck(resource)
        let decision: CELAccessDecision.Type = CELAccessDecision.self
        addGetter(".allowed", of: decision, .bool) { .bool($0.isAllowed) }
        addGetter(".reason", of: decision, .string) { .string($0.reason) }
        addGetter(".errored", of: decision, .bool) { .bool($0.error != nil) }
        addGetter(".error", of: decision, .string) { .string($0.error ?? "") }
    }

    private mutating func addStep<From: Sendable, To: Sendable>(
        _ name: String, _: From.Type, _: To.Type, isRequired: Bool = false, cost: Cost = .fixed(1),
        set: @escaping @Sendable (inout CELAccessCheck, String) -> Void
    ) {
        let parameters: [CELType] = [CheckBuilder<From>.celType, .string]
        add("." + name, parameters, CheckBuilder<To>.celType, cost: cost) { arguments in
            var builder: CheckBuilder<From> = try arguments[0].unwrap(CheckBuilder<From>.self)
            if isRequired, arguments[1].text.allSatisfy({ $0.isWhitespace }) {
                throw CELError("\(name) must not be empty")
            }
            set(&builder.check, arguments[1].text)
            return .opaque(CheckBuilder<To>(check: builder.check, decide: builder.decide))
        }
    }

    /// The cost allows two checks in one expression.
    private mutating func addCheck<Stage: Sendable>(_: Stage.Type) {
        let parameters: [CELType] = [CheckBuilder<Stage>.celType, .string]
        add(".check", parameters, CELAccessDecision.celType, cost: .fixed(350_000)) {
            var builder: CheckBuilder<Stage> = try $0[0].unwrap(CheckBuilder<Stage>.self)
            builder.check.verb = $0[1].text
            return .opaque(builder.decide(builder.check))
        }
    }
}
