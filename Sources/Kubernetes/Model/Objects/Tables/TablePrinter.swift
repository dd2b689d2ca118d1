public import Basics
public import Documents

/// Columns and cells of each kind, as upstream's server prints them.
public struct TablePrinter: Sendable {
    public let columns: [TableColumn]
    private let row: @Sendable (JSON, WallTime) -> [JSON]
    /// An object has the same cells as this part of it.
    package private(set) var excerpt: Excerpt = Self.usualExcerpt

    private static let usualExcerpt: Excerpt = Excerpt(
        [["*"]]
            + [
                "name", "creationTimestamp", "deletionTimestamp", "labels", "annotations",
                "ownerReferences",
            ]
            .map { ["metadata", $0] })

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

    /// Declares that the cells need only the name, the creation time and these paths.
    package func reading(_ paths: [[String]]) -> TablePrinter {
        var copy: TablePrinter = self
        copy.excerpt = Excerpt([["metadata", "name"], ["metadata", "creationTimestamp"]] + paths)
        return copy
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
    }.reading([])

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
