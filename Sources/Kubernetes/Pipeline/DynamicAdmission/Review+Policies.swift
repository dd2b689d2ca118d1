import Basics
import CEL
import Documents
import FieldManagement
import Identity
import Kinds
import Objects
import Pipeline
import Views

extension Review {
    private struct Violation {
        let message: String
        var reason: String = "Invalid"
        var index: Int = 0
    }

    func match(_ binding: PolicyBinding) async throws(APIError) -> ResourceKind? {
        guard let version = try await match(binding.policy.matcher) else { return nil }
        return try await match(binding.matcher) == nil ? nil : version
    }

    func mutate(with binding: PolicyBinding, _ version: ResourceKind) async throws(APIError) {
        for parameter in try await parameters(of: binding, "MutatingAdmissionPolicy") {
            let scope: Evaluation = try await evaluation(of: binding.policy, version, parameter)
            func fail(_ error: any Error) throws(APIError) {
                if binding.policy.failsOpen { return }
                throw refusal(
                    "MutatingAdmissionPolicy \(binding.title) denied request: \(error)",
                    reason: "Invalid")
            }
            var applies: Bool = false
            do { applies = try scope.meets(binding.policy.conditions) } catch { try fail(error) }
            for mutation in binding.policy.mutations where applies {
                do {
                    let shown: JSON = AdmissionV1.AdmissionRequest(scope.document).object ?? .null
                    let change: JSON = try scope.value(mutation.value).json()
                    let result: JSON =
                        try mutation.isPatch
                        ? patch(shown, with: change) : overlay(change, on: shown, version)
                    if result == shown { continue }
                    try await request.accept(result, in: version)
                    scope.document = try await self.document(as: version)
                } catch {
                    try fail(error)
                }
            }
        }
    }

    /// A failed `test` operation makes the whole patch do nothing.
    private func patch(_ object: JSON, with operations: JSON) throws -> JSON {
        let whole = try JSONPatch(operations)
        do {
            return try whole.apply(to: object)
        } catch {
            if error.isFailedTest { return object }
            throw error
        }
    }

    private func overlay(_ change: JSON, on object: JSON, _ version: ResourceKind) throws -> JSON {
        guard change.objectValue != nil else { throw CELError("the result must be an Object") }
        if request.hasForeignBody { return MergePatch.apply(change, to: object) }
        var typed: JSON = change
        for key in ["apiVersion", "kind"] { typed[key] = object[key] }
        typed = try RequestBody.configuration(
            typed, apiVersion: version.apiVersion, kind: version.kind, custom: version.custom)
        return try FieldManager(kind: version, name: "", subresource: .none, now: .now())
            .overlay(typed, on: object)
    }

    func validate(policies bindings: [PolicyBinding]) async throws(APIError) {
        let kind: String = "ValidatingAdmissionPolicy"
        var denial: APIError?
        var audited: [JSON] = []
        for binding in bindings {
            guard let version: ResourceKind = try await match(binding) else { continue }
            let actions: [String] = binding.spec.validationActions
            for parameter in try await parameters(of: binding, kind) {
                let scope: Evaluation = try await evaluation(of: binding.policy, version, parameter)
                for found in violations(of: binding, scope) {
                    if actions.contains("Deny"), denial == nil {
                        denial = refusal(
                            "\(kind) \(binding.title) denied request: \(found.message)",
                            reason: found.reason)
                    }
                    if actions.contains("Warn") {
                        session.warnings.append(
                            "Validation failed for \(kind) \(binding.title): \(found.message)")
                    }
                    guard actions.contains("Audit"), audited.count < 50 else { continue }
                    audited.append([
                        "message": .string(found.message),
                        "policy": .string(binding.spec.policyName),
                        "binding": .string(binding.name),
                        "expressionIndex": .integer(Int64(found.index)),
                        "validationActions": .array(actions.map(JSON.string)),
                    ])
                }
            }
        }
        if !audited.isEmpty {
            AuditAnnotations.add(
                "validation.policy.admission.k8s.io/validation_failure",
                JSON.array(audited).description)
        }
        if let denial { throw denial }
    }

    private func violations(of binding: PolicyBinding, _ scope: Evaluation) -> [Violation] {
        let policy: Policy = binding.policy
        do {
            guard try scope.meets(policy.conditions) else { return [] }
        } catch {
            return policy.failsOpen ? [] : [Violation(message: error.description)]
        }
        var found: [Violation] = []
        for (index, validation) in policy.validations.enumerated() {
            do {
                if try scope.holds(validation.test) { continue }
                found.append(
                    Violation(
                        message: message(of: validation, scope),
                        reason: validation.rule.reason ?? "Invalid", index: index))
            } catch {
                if !policy.failsOpen {
                    found.append(Violation(message: error.description, index: index))
                }
            }
        }
        for (key, expression) in policy.annotations {
            do {
                guard let text = try scope.value(expression).stringValue, !text.isEmpty else {
                    continue
                }
                AuditAnnotations.add(
                    "\(binding.spec.policyName)/\(key)", String(text.prefix(10_240)))
            } catch {
                if !policy.failsOpen { found.append(Violation(message: error.description)) }
            }
        }
        return found
    }

    private func message(of validation: Policy.Validation, _ scope: Evaluation) -> String {
        func trimmed(_ text: String) -> String {
            var rest: Substring = text.drop { $0.isWhitespace }
            while rest.last?.isWhitespace == true { rest.removeLast() }
            return String(rest)
        }
        if let expression = validation.message, let value = try? scope.value(expression) {
            let text: String = trimmed(value.stringValue ?? "")
            if (1...5120).contains(text.utf8.count), !text.utf8.contains(0x0a) { return text }
        }
        let fixed: String = trimmed(validation.rule.message)
        return fixed.isEmpty ? "failed expression: " + trimmed(validation.test.source) : fixed
    }

    private func evaluation(of policy: Policy, _ version: ResourceKind, _ parameters: JSON)
        async throws(APIError) -> Evaluation
    {
        let document: JSON = try await self.document(as: version)
        let scope: Evaluation = try await evaluation(of: document, using: policy.usedVariables)
        scope.parameters = parameters
        scope.variables = policy.variables
        return scope
    }

    /// The policy runs once for each of these.
    private func parameters(of binding: PolicyBinding, _ policyKind: String) async throws(APIError)
        -> [JSON]
    {
        func misconfigured(_ cause: String) throws(APIError) -> [JSON] {
            if binding.policy.failsOpen { return [] }
            throw refusal(
                "\(policyKind) \(binding.title) denied request: "
                    + "failed to configure binding: \(cause)",
                reason: "Invalid")
        }
        guard let named = binding.policy.parameterKind else { return [.null] }
        guard let kind = Kinds.find(apiVersion: named.apiVersion, kind: named.kind), kind.isStored
        else {
            return try misconfigured("paramKind \(named.apiVersion) \(named.kind) is not served")
        }
        guard let reference = binding.spec.paramRef.ifPresent else { return [.null] }
        var namespace: String = reference.namespace
        if kind.isNamespaced, namespace.isEmpty { namespace = request.namespace }
        guard kind.isNamespaced != namespace.isEmpty else {
            return try misconfigured("paramRef.namespace does not fit the scope of \(kind.kind)")
        }
        var objects: [Object] = []
        if reference.name.isEmpty {
            let selector: LabelSelector =
                (try? LabelSelector(object: reference.selector.json)) ?? .nothing
            objects = try await session.list(
                kind.storageKind, namespace: kind.isNamespaced ? namespace : nil)
            objects.removeAll { !selector.matches(object: $0.json) }
        } else if let one = try await session.object(
            kind.storageKind, namespace: namespace, name: reference.name)
        {
            objects = [one]
        }
        if objects.isEmpty, reference.parameterNotFoundAction != "Allow" {
            return try misconfigured("no params found, and parameterNotFoundAction is Deny")
        }
        var result: [JSON] = []
        for object in objects {
            result.append(try await kind.presented(kind.fromStorage(object.wireJSON)))
        }
        return result
    }
}
