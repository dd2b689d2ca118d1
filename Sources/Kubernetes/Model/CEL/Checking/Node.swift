/// A checked expression, with names, overloads and macros resolved.
final class Node: Sendable {
    enum Operation: Sendable {
        case constant(CELValue)
        case variable(String)
        /// A loop variable, by its position among those in scope.
        case local(Int)
        /// Children: the operand and the key.
        case lookup(Lookup)
        case call([Overload])
        /// `&&` stops at false, `||` at true.
        case logical(stopsAt: Bool)
        case conditional
        /// `or` and `orValue`, which evaluate their argument only if needed.
        case fallback(unwraps: Bool)
        case list(optionals: [Bool])
        case map(optionals: [Bool], typeName: String?)
        /// Children: the range, a filter if there is one, and the body.
        case loop(Macro, variables: Int)
        /// A type error in an unchecked expression.
        case failure(String)
    }

    enum Lookup: Sendable { case required, optional, presence }

    let operation: Operation
    let children: [Node]
    let type: CELType

    init(_ operation: Operation, _ children: [Node] = [], type: CELType) {
        self.operation = operation
        self.children = children
        // Chained macros could double the size of a type at each step.
        self.type = type.nodeCount > 64 ? .dyn : type
    }

    var constant: CELValue? { if case .constant(let value) = operation { value } else { nil } }

    /// Whether it only reads a variable or a part of one.
    var isPath: Bool {
        switch operation {
        case .variable, .local: true
        case .lookup: children[0].isPath
        default: false
        }
    }
}

/// The macros that bind variables.
enum Macro: String, Sendable {
    case all, exists, existsOne, map, filter, sortBy, optMap, optFlatMap
    case transformList, transformMap, transformMapEntry

    /// How many of the arguments are variable names; nil if no form takes that many arguments.
    func variableCount(arguments: Int) -> Int? {
        switch self {
        case .all, .exists, .existsOne: arguments == 2 || arguments == 3 ? arguments - 1 : nil
        case .map: arguments == 2 || arguments == 3 ? 1 : nil
        case .filter, .sortBy, .optMap, .optFlatMap: arguments == 2 ? 1 : nil
        case .transformList, .transformMap, .transformMapEntry:
            arguments == 3 || arguments == 4 ? 2 : nil
        }
    }

    var isOverOptional: Bool { self == .optMap || self == .optFlatMap }

    /// What Kubernetes charges for the macro's expansion, once and for each element.
    var cost: (base: UInt64, step: UInt64) {
        switch self {
        case .all: (1, 3)
        case .exists: (1, 4)
        case .existsOne, .optMap, .optFlatMap: (2, 2)
        case .map, .transformList, .sortBy: (11, 12)
        case .filter: (11, 13)
        case .transformMap, .transformMapEntry: (31, 2)
        }
    }
}
