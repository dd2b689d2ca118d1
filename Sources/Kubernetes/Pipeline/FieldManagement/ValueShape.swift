package import Documents
package import Objects

/// What a kind's schema says about merging one of its values.
package struct ValueShape {
    private let shape: Shape

    /// The shape of a whole object.
    package init(_ kind: ResourceKind) {
        shape = kind.custom.map { Shape.custom($0.schema) } ?? .record(Schema.message(of: kind))
    }

    private init(shape: Shape) { self.shape = shape }

    package subscript(member: String) -> ValueShape { ValueShape(shape: shape[member]) }

    /// The shape of a list's items.
    package var element: ValueShape {
        guard case .list(let list) = shape else { return ValueShape(shape: .atomic) }
        return ValueShape(shape: list.element)
    }

    /// Whether the members are independent entries, as labels are, and not the fields of a record.
    package var isMap: Bool {
        switch shape {
        case .map: true
        case .custom(let schema): schema == nil || schema?.elementSchema != nil
        case .atomic, .record, .list: false
        }
    }

    /// Gives what identifies an item. Nil unless this is a keyed list or a set.
    package var keyOfItem: ((JSON) -> ExactString)? {
        guard case .list(let list) = shape else { return nil }
        return { ExactString(list.step(of: $0).text) }
    }
}
