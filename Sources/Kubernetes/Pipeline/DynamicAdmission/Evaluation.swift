import Basics
import CEL
import Documents
import Identity
import Objects

/// An expression of a stored object. If it does not compile, evaluating it fails.
struct AdmissionExpression: Sendable {
    let source: String
    let program: Result<CELProgram, CELError>

    init(_ source: String, in environment: CELEnvironment) {
        self.source = source
        do {
            program = .success(try environment.compile(source))
        } catch {
            program = .failure(CELError("compilation failed: \(error)"))
        }
    }

    var usedVariables: Set<String> { (try? program.get())?.usedVariables ?? [] }
    var resultType: CELType { (try? program.get())?.resultType ?? .dyn }
}

/// The values and the cost budget that the expressions of one policy or webhook share.
final class Evaluation {
    private static let budget: UInt64 = 10_000_000
    /// Bounds the stack when variables read variables.
    private static let depthMax: Int = 32

    var namespace: JSON = .null
    var parameters: JSON = .null
    var permissions: @Sendable (UserInfo, AccessRequest) -> String? = { _, _ in nil }
    /// By `variables.NAME`. Each is evaluated when it is first read.
    var variables: [String: AdmissionExpression] = [:]
    /// The `request` of an AdmissionReview.
    var document: JSON { didSet { values = [:] } }
    private let request: ReviewedRequest
    private var values: [String: Result<CELValue, CELError>] = [:]
    private var cost: UInt64 = 0
    private var depth: Int = 0

    init(_ request: ReviewedRequest, document: JSON) {
        self.request = request
        self.document = document
    }

    func value(_ expression: AdmissionExpression) throws(CELError) -> CELValue {
        do {
            return try run(expression)
        } catch {
            throw CELError("expression '\(expression.source)' resulted in error: \(error)")
        }
    }

    func holds(_ expression: AdmissionExpression) throws(CELError) -> Bool {
        let result: CELValue = try value(expression)
        guard let truth: Bool = result.boolValue else {
            throw CELError("expression '\(expression.source)' is a \(result.typeName), not a bool")
        }
        return truth
    }

    /// One false condition outweighs the errors of the others.
    func meets(_ conditions: [AdmissionExpression]) throws(CELError) -> Bool {
        var failure: CELError?
        for condition in conditions {
            do {
                guard try holds(condition) else { return false }
            } catch {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
        return true
    }

    private func run(_ expression: AdmissionExpression) throws(CELError) -> CELValue {
        guard cost < Self.budget else { throw CELError("the cost budget is used up") }
        guard depth < Self.depthMax else { throw CELError("variables are nested too deeply") }
        var spent: UInt64 = 0
        depth += 1
        defer {
            depth -= 1
            cost = cost.saturatingAdd(spent)
        }
        return try expression.program.get().evaluate(cost: &spent) { try self.read($0) }
    }

    private func read(_ name: String) throws(CELError) -> CELValue? {
        switch name {
        case "object", "oldObject": return CELValue(document[name] ?? .null)
        case "request": return CELValue(document)
        case "params": return CELValue(parameters)
        case "namespaceObject": return CELValue(namespace)
        case "authorizer": return CELValue.authorizer(decide)
        case "authorizer.requestResource":
            var check = CELAccessCheck()
            check.group = request.requestKind.group
            check.resource = request.requestKind.plural
            check.subresource = request.subresource.rawValue
            check.namespace = request.namespace
            check.name = request.name
            return CELValue.resourceCheck(check, decide)
        default:
            if values[name] == nil, let expression: AdmissionExpression = variables[name] {
                do {
                    let result: CELValue = try run(expression)
                    values[name] = .success(result)
                } catch {
                    values[name] = .failure(CELError("\(name): \(error)"))
                }
            }
            return try values[name]?.get()
        }
    }

    private var decide: CELAuthorizer {
        let requester: UserInfo = request.user
        return { [permissions] (check: CELAccessCheck) -> CELAccessDecision in
            var user: UserInfo = requester
            if let namespace = check.serviceAccountNamespace, let name = check.serviceAccountName {
                user = .serviceAccount(namespace: namespace, name: name)
            }
            var access = AccessRequest(
                verb: check.verb, group: check.group, resource: check.resource,
                subresource: check.subresource, namespace: check.namespace, name: check.name)
            access.path = check.path
            let reason: String? = permissions(user, access)
            return CELAccessDecision(isAllowed: reason != nil, reason: reason ?? "")
        }
    }
}
