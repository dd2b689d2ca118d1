public import Basics
public import Documents

/// Columns and cells of each kind, as upstream's server prints them.
public struct TablePrinter: Sendable {
    public let columns: [TableColumn]
    private let row: @Sendable (JSON, WallTime) -> [JSON]

    public init(
        _ columns: [TableColumn], _ row: @escaping @Sendable (JSON, WallTime) -> [JSON]
    ) {
        self.columns = columns
        self.row = row
    }

    /// One cell for every column, the wide ones included.
    public func cells(_ object: JSON, now: WallTime) -> [JSON] {
        row(object, now)
    }

    /// For kinds without columns of their own.
    public static let nameAndCreationTime = TablePrinter(
        [
            .name,
            TableColumn("Created At", "When the object was created.", type: "date"),
        ]
    ) { object, _ in
        [
            object["metadata"]?["name"] ?? "",
            object["metadata"]?["creationTimestamp"] ?? "<unknown>",
        ]
    }

    public static let status = TablePrinter(
        [
            TableColumn("Status", "Outcome of the operation."),
            TableColumn("Reason", "Why the operation has this outcome."),
            TableColumn("Message", "The outcome in words."),
        ]
    ) { object, _ in
        [
            object["status"] ?? "", object["reason"] ?? "",
            object["message"] ?? "",
        ]
    }
}
