public import CEL
import Documents
import Objects

extension CELEnvironment {
    /// For match conditions and policies. `params` exists only in a policy with a `paramKind`.
    public static func admission(object: CELType = .dyn, params: CELType? = nil) -> CELEnvironment {
        var environment = CELEnvironment(variables: [
            "object": object, "oldObject": object, "request": requestType, "namespaceObject": .dyn,
            "authorizer": .authorizer, "authorizer.requestResource": .resourceCheck,
        ])
        environment.variables["params"] = params
        return environment
    }

    /// For validating one object, whose expressions then share a budget for their patterns.
    var budgeted: CELEnvironment {
        var environment: CELEnvironment = self
        environment.patterns = PatternPool(instructionsMax: PatternPool.definitionInstructionsMax)
        return environment
    }

    private static let requestType: CELType = {
        func record(_ name: String, texts: [String], _ others: [String: CELType] = [:]) -> CELType {
            .object(
                CELObjectType("kubernetes." + name) { texts.contains($0) ? .string : others[$0] })
        }
        let kind: CELType = record("GroupVersionKind", texts: ["group", "version", "kind"])
        let resource: CELType = record(
            "GroupVersionResource", texts: ["group", "version", "resource"])
        let user: CELType = record(
            "UserInfo", texts: ["username", "uid"],
            ["groups": .list(.string), "extra": .map(.string, .list(.string))])
        return record(
            "AdmissionRequest",
            texts: ["subResource", "requestSubResource", "name", "namespace", "operation"],
            [
                "kind": kind, "requestKind": kind, "resource": resource,
                "requestResource": resource, "userInfo": user, "dryRun": .bool, "options": .dyn,
            ])
    }()
}

extension ValidatedField {
    /// Compiles a required expression and returns its type. Empty `results` allow any type.
    @discardableResult
    func checkExpression(in environment: CELEnvironment, results: [CELType] = []) -> CELType {
        if text.allSatisfy({ $0.isWhitespace }) {
            required("expression is not specified")
            return .dyn
        }
        do {
            let type: CELType = try environment.compile(text).resultType
            if let first = results.first, results.allSatisfy({ $0.joined(with: type) == nil }) {
                invalid("must evaluate to \(first) but got \(type)")
            }
            return type
        } catch {
            invalid("compilation failed: \(error)")
            return .dyn
        }
    }

    func checkMatchConditions(in environment: CELEnvironment) {
        atMost(items: 64)
        var names = SeenValues()
        for condition in items {
            condition["name"].requireUnique(NameRules.qualifiedName, in: &names)
            condition["expression"].checkExpression(in: environment, results: [.bool])
        }
    }
}
