import ArgumentParser
import Documents
import Health
import Host
import Supervisor

struct StoreStatusCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show every member: role, revision, size, lag.",
        discussion: """
            One endpoint is enough. A last line, on standard error, says how many more failures \
            the store survives. Exits with 0 if an endpoint gives its status and the members.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @OptionGroup var output: OutputFlag

    func perform() async throws {
        let overview: StoreOverview = try await StoreConnection(connection).overview()
        output.print(
            rows: overview.rows, items: overview.memberRows.map(Self.json),
            warnings: overview.remarks)
        for remark in overview.remarks where output.isText { say(ChangeText.printable(remark)) }
        guard overview.named.contains(where: { $0.failure == nil }) else {
            if let reason: String = overview.named.first(where: \.isRefused)?.failure {
                throw HostError(
                    "the store refuses: \(ChangeText.printable(reason)); with authentication"
                        + " on, give --user")
            }
            let isUp: Bool = overview.named.contains(where: \.isOutOfService)
            throw HostError(isUp ? "no replica is in service" : "no replica answers")
        }
        // Scripts take every line of a healthy store's standard output for a row.
        say(overview.summary, to: 2)
    }

    private static func json(_ row: MemberRow) -> JSON {
        [
            "endpoint": .known(row.endpoint), "name": .known(row.name), "member": .known(row.id),
            "role": .known(row.role), "term": .known(row.term), "index": .known(row.index),
            "revision": .known(row.revision), "bytes": .known(row.bytes), "kind": .known(row.kind),
            "lag": .known(row.lag), "state": .string(row.state),
        ]
    }
}

/// Columns padded to their widest cell, with `gap` spaces between.
func table(_ rows: [[String]], gap: Int = 2) -> String {
    var widths: [Int] = []
    for row in rows {
        for (index, cell) in row.enumerated() {
            if index == widths.count { widths.append(0) }
            widths[index] = max(widths[index], cell.count)
        }
    }
    return rows.map { row in
        var line = ""
        for (index, cell) in row.enumerated() {
            let padding = index + 1 < row.count ? widths[index] - cell.count + gap : 0
            line += cell + String(repeating: " ", count: padding)
        }
        return line
    }.joined(separator: "\n")
}
