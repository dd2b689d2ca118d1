import Basics

/// The variables and types that an expression may use. All function libraries are available.
public struct CELEnvironment: Sendable {
    public enum Checking: Sendable {
        /// The elements of a list or map literal must have one type.
        case kubernetes
        /// The rules of the language specification, which allow mixed literals.
        case standard
        /// Type errors are left to evaluation.
        case disabled
    }

    /// A name may contain dots, such as `variables.replicas`.
    public var variables: [String: CELType]
    /// Resolves the name in `Name{field: value}`.
    public var constructibleType: @Sendable (String) -> CELObjectType? = { _ in nil }
    public var checking: Checking = .kubernetes
    /// Allows `cel.bind(name, value, body)`, as device selectors do.
    public var allowsBindings: Bool = false
    /// Compiles constant patterns. Copies of an environment share it.
    public var patterns: PatternPool = PatternPool()

    public init(variables: [String: CELType] = [:]) { self.variables = variables }

    /// Allows `JSONPatch{...}`, `Object{...}` and `Object.spec{...}`.
    public mutating func allowMutationTypes() {
        constructibleType = { (name: String) -> CELObjectType? in
            if name == CELObjectType.jsonPatch.name { return .jsonPatch }
            guard name == "Object" || name.hasPrefix("Object.") else { return nil }
            return CELObjectType(name) { _ in .dyn }
        }
    }

    public func compile(_ source: String) throws(CELCompileError) -> CELProgram {
        let syntax: Syntax
        do {
            syntax = try Parser.parse(source)
        } catch {
            throw CELCompileError(source: source, issues: [error])
        }
        var checker = Checker(environment: self)
        let root: Node = checker.check(syntax)
        guard checker.issues.isEmpty else {
            throw CELCompileError(source: source, issues: checker.issues)
        }
        return CELProgram(root: root, usedVariables: checker.usedVariables)
    }
}

/// A checked expression. It can be evaluated concurrently.
public struct CELProgram: Sendable {
    /// The cost limit of one evaluation.
    public static let costMax: UInt64 = 1_000_000

    let root: Node
    public let usedVariables: Set<String>

    public var resultType: CELType { root.type }

    /// The worst-case cost. Variables without a schema have unbounded size.
    public func estimatedCost(schemas: [String: any CELSchema] = [:]) -> UInt64 {
        var estimator = CostEstimator(schemas: schemas)
        return estimator.estimate(root).cost
    }

    /// Calls `variable` each time the expression reads one. Adds the work done to `cost`, also on
    /// failure, so that callers can keep a budget across expressions.
    public func evaluate(
        cost: inout UInt64, limit: UInt64 = costMax,
        variable: @escaping (String) throws -> CELValue?
    ) throws(CELError) -> CELValue {
        var evaluator = Evaluator(limit: limit, variable: variable)
        defer { cost = cost.saturatingAdd(evaluator.cost) }
        do {
            return try evaluator.evaluate(root)
        } catch {
            throw error as? CELError ?? CELError("\(error)")
        }
    }

    public func evaluate(_ variables: [String: CELValue] = [:]) throws(CELError) -> CELValue {
        var cost: UInt64 = 0
        return try evaluate(cost: &cost) { variables[$0] }
    }
}
