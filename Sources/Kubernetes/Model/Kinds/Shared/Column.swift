import Basics
import Documents
import Objects
import Views

/// A table column and how its cell is read from a view of the object.
struct Column<View: FieldValue>: Sendable {
    let definition: TableColumn
    let cell: @Sendable (JSON, WallTime) -> JSON

    init(_ definition: TableColumn, cell: @escaping @Sendable (JSON, WallTime) -> JSON) {
        self.definition = definition
        self.cell = cell
    }

    static func text(
        _ name: String, _ description: String, wide: Bool = false,
        _ read: @escaping @Sendable (View) -> String
    ) -> Column {
        Column(TableColumn(name, description, wide: wide)) { json, _ in
            .string(read(View(field: json)))
        }
    }

    static func integer(
        _ name: String, _ description: String, _ read: @escaping @Sendable (View) -> Int64?
    ) -> Column {
        Column(TableColumn(name, description, type: "integer")) { json, _ in
            .integer(read(View(field: json)) ?? 0)
        }
    }

    /// The value at a path, whatever its type.
    static func value(
        _ name: String, _ description: String, at path: String..., type: String = "string",
        absent: JSON = "", wide: Bool = false
    ) -> Column {
        Column(TableColumn(name, description, type: type, wide: wide)) { json, _ in
            path.reduce(Optional(json)) { $0?[$1] } ?? absent
        }
    }

    static var name: Column { Column(.name) { json, _ in TablePrinter.name(json) } }
    static var age: Column { Column(.age, cell: TablePrinter.age) }
    static var containers: Column {
        Column(.containers) { json, _ in TablePrinter.containers(json)[0] }
    }
    static var images: Column { Column(.images) { json, _ in TablePrinter.containers(json)[1] } }
    static var selector: Column { Column(.selector) { json, _ in TablePrinter.selector(json) } }
}

extension TablePrinter {
    init<View>(_ columns: [Column<View>]) {
        self.init(columns.map(\.definition)) { json, now in columns.map { $0.cell(json, now) } }
    }

    static let nameAndAge: TablePrinter = TablePrinter([Column<JSON>.name, .age]).reading([])
}

extension [String] {
    /// A comma-separated cell that counts the items beyond `limit`.
    func cell(empty: String = "", limit: Int = .max) -> String {
        if isEmpty { return empty }
        let shown: String = prefix(limit).joined(separator: ",")
        return count > limit ? "\(shown) + \(count - limit) more..." : shown
    }
}
