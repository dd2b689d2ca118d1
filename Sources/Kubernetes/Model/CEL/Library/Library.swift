import RE2

/// One signature of a function. The body runs only on arguments of the declared types.
final class Overload: Sendable {
    typealias Body = @Sendable ([CELValue]) throws -> CELValue
    typealias Search = @Sendable (RegularExpression, [CELValue]) -> CELValue
    /// Validates constant arguments at compile time, and may return a faster body for them.
    typealias Specializer = @Sendable ([CELValue?]) throws -> Body?

    let isMember: Bool
    let parameters: [CELType]
    let result: CELType
    let cost: Cost
    let size: ResultSize
    let body: Body
    let specializer: Specializer?
    /// Takes the place of `body` if the second argument is a pattern that is not yet compiled.
    let search: Search?

    init(
        isMember: Bool, parameters: [CELType], result: CELType, cost: Cost, size: ResultSize,
        body: @escaping Body, specializer: Specializer?, search: Search?
    ) {
        (self.isMember, self.parameters, self.result) = (isMember, parameters, result)
        (self.cost, self.size) = (cost, size)
        self.body = body
        self.specializer = specializer
        self.search = search
    }

    func resultType(for arguments: [Node]) -> CELType? {
        guard arguments.count == parameters.count else { return nil }
        var binding: CELType? = nil
        for (parameter, argument) in zip(parameters, arguments) {
            guard parameter.accepts(argument.type, binding: &binding) else { return nil }
        }
        return result.substituting(binding ?? .dyn)
    }

    func specialized(for arguments: [Node], _ patterns: PatternPool) throws -> Overload {
        var faster: Body? = try specializer?(arguments.map { $0.constant })
        if let search, let pattern: String = arguments[1].constant?.stringValue {
            let compiled: RegularExpression = try patterns.compile(pattern)
            faster = { @Sendable values in search(compiled, values) }
        }
        guard let faster else { return self }
        return Overload(
            isMember: isMember, parameters: parameters, result: result, cost: cost, size: size,
            body: faster, specializer: nil, search: nil)
    }

    func accepts(_ arguments: [CELValue]) -> Bool {
        for index in arguments.indices where !arguments[index].has(parameters[index]) {
            return false
        }
        return true
    }
}

/// The standard functions and Kubernetes' extensions, by name.
struct Library: Sendable {
    static let shared: Library = Library()

    private(set) var overloads: [String: [Overload]] = [:]

    private init() {
        addComparisons()
        addArithmetic()
        addConversions()
        addTime()
        addStrings()
        addStringEditing()
        addRegularExpressions()
        addLists()
        addSets()
        addOptionals()
        addAddresses()
        addURLs()
        addQuantities()
        addVersions()
        addNamedFormats()
        addAuthorizer()
    }

    /// A leading dot declares a member function, whose receiver is the first parameter.
    mutating func add(
        _ name: String, _ parameters: [CELType], _ result: CELType, cost: Cost = .fixed(1),
        size: ResultSize = .unknown, specializer: Overload.Specializer? = nil,
        search: Overload.Search? = nil, body: @escaping Overload.Body
    ) {
        let isMember: Bool = name.hasPrefix(".")
        overloads[isMember ? String(name.dropFirst()) : name, default: []].append(
            Overload(
                isMember: isMember, parameters: parameters, result: result, cost: cost, size: size,
                body: body, specializer: specializer, search: search))
    }

    // Swift 6.3 can give one specialization of a generic function the closure of another, so the
    // functions below are not optimized.

    /// Declares `name(string)` and `test(string)`, which tells whether the former succeeds.
    @_optimize(none)
    mutating func addParser<Value: OpaqueValue>(
        _ name: String, test: String, testCost: Cost = .scanFirst, size: ResultSize = .unknown,
        parse: @escaping @Sendable (String) throws -> Value
    ) {
        add(name, [.string], Value.celType, cost: .scanFirst, size: size) {
            .opaque(try parse($0[0].text))
        }
        add(test, [.string], .bool, cost: testCost) { .bool((try? parse($0[0].text)) != nil) }
    }

    /// Declares a function whose only argument has a library type.
    @_optimize(none)
    mutating func addGetter<Value: OpaqueValue>(
        _ name: String, of _: Value.Type, _ result: CELType, size: ResultSize = .unknown,
        get: @escaping @Sendable (Value) throws -> CELValue
    ) {
        add(name, [Value.celType], result, size: size) { try get($0[0].unwrap(Value.self)) }
    }

    @_optimize(none)
    mutating func addOrdering<Value: OpaqueValue & Comparable>(of _: Value.Type) {
        let pair: [CELType] = [Value.celType, Value.celType]
        let compare: @Sendable ([CELValue]) throws -> Int = {
            try CELValue.order($0[0].unwrap(Value.self), $0[1].unwrap(Value.self))
        }
        add(".isLessThan", pair, .bool) { .bool(try compare($0) < 0) }
        add(".isGreaterThan", pair, .bool) { .bool(try compare($0) > 0) }
        add(".compareTo", pair, .int) { .int(Int64(try compare($0))) }
    }
}
