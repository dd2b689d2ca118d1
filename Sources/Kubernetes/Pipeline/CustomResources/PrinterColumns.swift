import Basics
import CustomSchemas
import Documents
import Objects

extension TablePrinter {
    /// The name, followed by a version's `additionalPrinterColumns` or else by the age.
    init(custom declared: [JSON]) {
        let age: JSON = [
            "name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp",
            "description": .string(TableColumn.age.description),
        ]
        let entries: [JSON] = declared.isEmpty ? [age] : declared
        let paths: [JSONPath?] = entries.map { JSONPath($0.text("jsonPath")) }
        let columns: [TableColumn] = entries.map { entry in
            var column = TableColumn(
                entry.text("name"), entry["description"]?.stringValue ?? entry.text("jsonPath"),
                type: entry.text("type"), format: entry.text("format"))
            column.priority = Int(entry["priority"]?.intValue ?? 0)
            return column
        }
        self.init([.name] + columns) { object, now in
            let name: JSON = object.path("metadata", "name") ?? ""
            let cells: [JSON] = zip(columns, paths).map {
                Self.cell($1?.first(in: object) ?? .null, type: $0.type, now: now)
            }
            return [name] + cells
        }
        self = reading(paths.compactMap { $0?.leadingFields })
    }

    private static func cell(_ value: JSON, type: String, now: WallTime) -> JSON {
        switch (type, value) {
        case (_, .null): .null
        case ("string", _): .string(value.stringValue ?? value.description)
        case ("integer", .double(let number)): .integer(Int64(saturating: number))
        case ("integer", .integer), ("number", .integer), ("number", .double), ("boolean", .bool):
            value
        case ("date", .string(let text)): .string(HumanDuration.since(text, now: now))
        default: .null
        }
    }
}
