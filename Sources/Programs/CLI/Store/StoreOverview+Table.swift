import Basics
package import Health

extension StoreOverview {
    /// The table of `martlet store status`. Scripts count the columns, so new ones go to the end.
    package var rows: [[String]] {
        let heading: [String] = [
            "ENDPOINT", "NAME", "MEMBER", "ROLE", "TERM", "INDEX", "REVISION", "SIZE", "KIND",
            "LAG", "STATE",
        ]
        return [heading] + memberRows.map(Self.cells)
    }

    private static func cells(of row: MemberRow) -> [String] {
        let size: String? = row.bytes.map { "\($0.saturatingAdd(1023) / 1024) KiB" }
        let cells: [String?] = [
            row.endpoint ?? "-", row.name, row.id, row.role, row.term?.description,
            row.index?.description, row.revision?.description, size, row.kind,
            row.lag?.description, row.state,
        ]
        return cells.map { $0 ?? "unknown" }
    }
}
