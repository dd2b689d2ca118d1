/// A parsed expression. Operators and macros are calls.
struct Syntax {
    enum Kind {
        case literal(CELValue)
        case name(String)
        case select(String, isOptional: Bool)
        /// The receiver of a member call is the first child.
        case call(String, isMember: Bool)
        case list
        /// Children alternate between keys and values.
        case map
        /// Children alternate between field names, as string literals, and values.
        case construct(String)
    }

    let kind: Kind
    let children: [Syntax]
    let offset: Int
    let height: Int
    /// Marks `?element` and the value of `?key: value`.
    var isOptionalEntry: Bool = false

    /// Later passes recurse over the tree, so its height is limited here.
    init(_ kind: Kind, _ children: [Syntax] = [], at offset: Int) throws(SourceIssue) {
        self.kind = kind
        self.children = children
        self.offset = offset
        height = 1 + children.reduce(0) { max($0, $1.height) }
        if height > Parser.depthMax { throw Parser.tooDeep(at: offset) }
    }

    /// `a.b.c`, if the expression consists of names and dots.
    var qualifiedName: String? {
        switch kind {
        case .name(let name): name
        case .select(let field, false): children[0].qualifiedName.map { $0 + "." + field }
        default: nil
        }
    }
}
